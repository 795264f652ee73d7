import { expect, it } from 'vitest'
import { planLoadMoves } from '../../../src/core/moves/plan-load-moves.ts'
import { type NodeSketch, surveyed } from '../placement/layout-kit.ts'
import { type BusyVm, loadsOf } from './load-kit.ts'

const TWO = { a: {}, b: {} }
const THREE = { ...TWO, c: {} }
const [one, two] = [
  { name: 'one', hosts: 'ab', cpu: 1_000 },
  { name: 'two', hosts: 'ab', cpu: 1_000 },
]

type Nodes = Record<string, NodeSketch & { cpu?: number; memory?: number }>

const plan = (nodes: Nodes, ...vms: BusyVm[]) =>
  planLoadMoves(surveyed(nodes, vms), loadsOf(nodes, vms))
const moves = (nodes: Nodes, ...vms: BusyVm[]): string[] =>
  plan(nodes, ...vms).moves.map(({ kind, name, from, to }) => `${kind} ${name} ${from}${to}`)

it('separates two busy guests, and prefers a standby to a new copy', () => {
  expect(plan(THREE, one, two)).toMatchObject({
    moves: [{ kind: 'guest', name: 'one', from: 'a', to: 'b' }],
    obstacles: [],
  })
  expect(plan(TWO, one, two).moves[0]?.message).toContain(
    'one moves from a to b, because a needs 100 % of its CPU time, and b will then need 55 %.',
  )
  expect(moves({ ...THREE, b: { cpu: 700 } }, one, two)).toEqual(['guest one ac'])
})

it('gives a machine that has returned its part of the guests', () => {
  const all = [...'123456'].map((name) => ({ name, hosts: 'ab', cpu: 500 }))
  expect(moves(TWO, ...all)).toEqual(['guest 1 ab', 'guest 2 ab', 'guest 3 ab'])
})

it('does not move a load that would fill the next machine, and says so', () => {
  expect(plan(THREE, { ...one, cpu: 1_900 })).toEqual({
    moves: [],
    obstacles: [
      'a needs 95 % of its CPU time, but no move would relieve it. one stays: ' +
        'b has too little CPU time left; c has too little CPU time left.',
    ],
  })
  expect(moves(TWO, { ...one, cpu: 400 }, { ...two, cpu: 400 })).toEqual([])
})

it('names the rule that keeps a guest, and no share above all', () => {
  const kept = { cpu: 1_500, rules: { prefer: ['a'] } }
  expect(
    plan(TWO, { ...one, ...kept }, { ...two, cpu: 1_500, survive: 'restart' }).obstacles,
  ).toEqual([
    'a needs 100 % of its CPU time, but no move would relieve it. ' +
      'one stays: its rules keep it from b. two stays: it would lose its volumes.',
  ])
})

it('frees memory, also by moving a standby', () => {
  const large = { ...one, cpu: 0, memory: 2_000 }
  expect(moves({ ...THREE, b: { memory: 7_500 } }, large)).toEqual(['standby one bc'])
  expect(moves({ ...TWO, a: { memory: 7_500 } }, large)).toEqual([])
})

it.each<[string, Nodes, Partial<BusyVm>]>([
  ['its rules prefer its host', TWO, { rules: { prefer: ['a'] } }],
  ['it would lose its volumes', TWO, { survive: 'restart' }],
  ['its standby is not in sync', TWO, { standbys: [] }],
  ['the target takes no work', { a: {}, b: { isDemoted: true } }, {}],
  ['the target cannot reserve the memory', { a: {}, b: { mebibytes: 419 } }, {}],
  ['the memory of the target is full', { a: {}, b: { memory: 9_000 } }, {}],
])('a guest stays if %s', (_, nodes, more) => {
  expect(moves(nodes, { ...one, ...more }, { ...two, ...more })).toEqual([])
})

it('moves no guest to a standby that its rules want to replace', () => {
  const rival = { name: 'rival', hosts: 'b', cpu: 0, isStopped: true, apartFrom: ['one'] }
  expect(moves({ ...THREE, c: { cpu: 900 } }, one, two, rival)).toEqual(['guest two ab'])
})

it('moves a guest live rather than reboot another', () => {
  expect(moves(TWO, { ...one, survive: 'disk' }, { ...two, cpu: 700 })).toEqual(['guest two ab'])
})

it('leaves out machines that report no load, or none yet', () => {
  const loads = new Map(loadsOf({ a: {}, c: {} }, [one, two]))
  for (const [node, load] of loads)
    if (node === 'c') loads.set(node, { ...load, wantedMilliCores: undefined })
  const { moves, obstacles } = planLoadMoves(surveyed(THREE, [one, two]), loads)
  expect(moves).toEqual([])
  expect(obstacles.join()).toMatch(/b is left out: it runs an older .*c is left out: it measures/)
})
