import { expect, it } from 'vitest'
import {
  brokenRules,
  changeRules,
  compareVerdicts,
  describeRules,
  judgeNode,
  LABELS_MAX,
  type PlacementRules,
  restoreRules,
} from '../../src/core/placement-rules.ts'

const ann = { node: '12A', name: 'ann', labels: ['quiet', 'ssd'] }
const bob = { node: '12B', name: 'bob', labels: ['ssd'] }
const pi = { node: '12C', name: 'pi' }
const members = [ann, bob, pi]

const meeting = (...require: string[]): string[] =>
  members.filter((one) => !judgeNode({ require }, one).unmet).map(({ name }) => name)

it('require means all of its labels, and any of its nodes', () => {
  expect(meeting()).toEqual(['ann', 'bob', 'pi'])
  expect(meeting('ssd')).toEqual(['ann', 'bob'])
  expect(meeting('ssd', 'quiet')).toEqual(['ann'])
  expect(meeting('12B', '12C')).toEqual(['bob', 'pi'])
  expect(meeting('ssd', '12B', '12C')).toEqual(['bob'])
})

it('more matches of prefer are better, and one of avoid outweighs all of them', () => {
  const order = (rules: PlacementRules): string[] =>
    members
      .toSorted((one, other) => compareVerdicts(judgeNode(rules, one), judgeNode(rules, other)))
      .map(({ name }) => name)
  expect(order({ prefer: ['ssd', '12B'] })).toEqual(['bob', 'ann', 'pi'])
  expect(order({ prefer: ['ssd'], avoid: ['quiet'] })).toEqual(['bob', 'pi', 'ann'])
  expect(order({ require: ['12C'], prefer: ['ssd'] })[0]).toBe('pi')
  const labels = Array.from({ length: LABELS_MAX }, (_, index) => `l${index}`)
  const verdict = judgeNode({ prefer: labels, avoid: ['12A'] }, { node: '12A', labels })
  expect(verdict.preference).toBeLessThan(0)
})

it('a change replaces only the lists that it gives, and turns names into ids', () => {
  const first = changeRules(undefined, { require: ['SSD', 'ssd'], avoid: ['Pi'] }, members)
  expect(describeRules(first)).toBe('--require ssd --avoid 12C')
  const second = changeRules(first, { require: [], prefer: ['12A'] }, members)
  expect(second).toEqual({ prefer: ['12A'], avoid: ['12C'] })
  expect(changeRules(second, { prefer: [], avoid: [] }, members)).toBeUndefined()
  expect(changeRules({ require: ['gone'] }, { avoid: ['pi'] }, members)?.require).toEqual(['gone'])
})

it.each<[PlacementRules, string]>([
  [{ prefer: ['sdd'] }, 'sdd: no machine has that label or name. The labels are quiet, ssd.'],
  [{ avoid: ['12D'] }, '--avoid 12D: no machine has'],
  [{ require: ['ssd', 'pi'] }, 'no machine meets --require ssd --require 12C. The labels are'],
  [{ require: ['ssd'], avoid: ['ssd'] }, '--require and --avoid both name ssd'],
  [{ prefer: ['pi'], avoid: ['12C'] }, '--prefer and --avoid both name 12C'],
])('refuses %j', (change, why) => {
  expect(() => changeRules(undefined, change, members)).toThrow(why)
})

it('a refusal lists at most 32 labels', () => {
  const refuse = (count: number) => () => {
    const all = Array.from({ length: count }, (_, at) => ({ node: '1', labels: [`l${at + 10}`] }))
    return changeRules(undefined, { prefer: ['ssd'] }, all)
  }
  expect(refuse(0)).toThrow('There are no labels yet')
  expect(refuse(32)).toThrow('l41. To do')
  expect(refuse(33)).toThrow('l41 and more')
})

it('a restore drops the nodes that are gone, and insists on required labels', () => {
  const stored = { require: ['ssd', '12X'], prefer: ['fast', '12A'], avoid: ['12Y'] }
  expect(restoreRules(stored, members)).toEqual({
    rules: { require: ['ssd'], prefer: ['fast', '12A'] },
    dropped: { require: ['12X'], avoid: ['12Y'] },
  })
  expect(() => restoreRules(stored, [pi])).toThrow('no machine meets --require ssd.')
})

it('reports the nodes that break require, and the labels that are gone', () => {
  const labels = new Map([['12A', ['ssd']]])
  const messages = (rules: PlacementRules): string[] =>
    brokenRules({ subject: 'web', rules, nodes: ['12A', '12B'] }, labels).map((one) => one.message)
  expect(messages({ prefer: ['ssd'], avoid: ['12B'] })).toEqual([])
  expect(messages({ require: ['ssd'], prefer: ['fast'] })).toEqual([
    'web has --prefer fast, but no machine has that label',
    'web is on 12B, but it lacks the required label ssd',
  ])
  expect(messages({ require: ['gpu'] })).toEqual([
    'web has --require gpu, but no machine has that label',
  ])
})

it('the rule on sites outlasts other changes and a restore, until it is removed', () => {
  const rules = changeRules(changeRules({}, { sites: 'spread' }, members), { avoid: [] }, members)
  expect(describeRules(restoreRules(rules, members).rules)).toBe('--sites spread')
  expect(changeRules(rules, { sites: 'default' }, members)).toBeUndefined()
})
