import { expect, it } from 'vitest'
import { answerOf, creates, isForeground, obstacleOf } from '../../src/core/setup-plan.ts'

const script = { isMember: false, isAttended: false, isUnit: false }
const person = { ...script, isAttended: true }

it('only a person or --create creates a network, and never for a member or a unit', () => {
  const ways = (more: object): boolean[] => [
    creates({ ...person, ...more }, false),
    creates({ ...script, ...more }, true),
    creates({ ...script, ...more }, false),
  ]
  expect(ways({})).toEqual([true, true, false])
  expect(ways({ isMember: true })).toEqual([false, false, false])
  expect(ways({ isUnit: true })).toEqual([false, false, false])
})

it('an offer is answered by its flag, asked of the owner of a new node, or declined', () => {
  expect([answerOf(true, script), answerOf(false, person)]).toEqual([true, false])
  expect(answerOf(undefined, person)).toBe('ask')
  expect(answerOf(undefined, script)).toBe(false)
  expect(answerOf(undefined, { ...script, isAgreed: true })).toBe('agreed')
  expect(answerOf(undefined, { ...script, isAgreed: true, isMember: true })).toBe(false)
  expect(answerOf(undefined, { ...person, isMember: true })).toBe(false)
})

it.each([
  ['7 (node) S 1 7 1 34816 7 0', true],
  ['7 (node) S 1 7 1 34816 1 0', false],
  ['7 (node) S 1 7 7 0 -1 0', false],
  ['7 (a) S 1 7 1 1 7 ) S 1 7 1 34816 1 0', false],
  ['', false],
])('the process of "%s" is in the foreground: %s', (stat, expected) => {
  expect(isForeground(stat)).toBe(expected)
})

it.each([
  [{}, /^none$/],
  [{ hasSystemd: false }, /does not run systemd/],
  [{ isRoot: false }, /needs root/],
  [{ program: ['/usr/bin/node', '/root/.npm/_npx/1/bin.js'] }, /npm install --global/],
  [{ dataFolder: '/tmp/one' }, /^\/tmp\/one is in a temporary place/],
  [{ hasOtherUnit: true }, /another node/],
])('the obstacle to a service with %j is %s', (difference, obstacle) => {
  const machine = {
    ...{ hasSystemd: true, isRoot: true, hasOtherUnit: false },
    ...{ program: ['/usr/bin/node'], dataFolder: '/var/lib/mycelium' },
  }
  expect(obstacleOf({ ...machine, ...difference }) ?? 'none').toMatch(obstacle)
})
