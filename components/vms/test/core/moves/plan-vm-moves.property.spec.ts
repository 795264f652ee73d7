import type { PlannedMove } from '@mycelium/component/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { planVmMoves, whyNotMoved } from '../../../src/core/moves/plan-vm-moves.ts'
import { type NodeSketch, surveyed, type VmSketch } from '../placement/layout-kit.ts'

const NAMES = [...'abcde']
const node = fc.record({
  mebibytes: fc.constantFrom(210, 430, 10_000),
  labels: fc.subarray(['ssd']),
  isDemoted: fc.constantFrom(false, false, false, true),
})
const terms = fc.subarray([...NAMES, 'ssd'], { maxLength: 2 })
const vm = fc.record({
  hosts: fc.shuffledSubarray(NAMES, { minLength: 1, maxLength: 3 }).map((all) => all.join('')),
  rules: fc.record({ require: fc.subarray(['ssd']), prefer: terms, avoid: terms }),
  apartFrom: fc.subarray(['0']),
  survive: fc.constantFrom('memory', 'disk', 'restart'),
})
const networks = fc.tuple(
  fc.record(Object.fromEntries(NAMES.map((name) => [name, node]))),
  fc
    .array(vm, { minLength: 1, maxLength: 4 })
    .map((all): VmSketch[] => all.map((one, index) => ({ ...one, name: `${index}` }))),
)

function moved(vms: readonly VmSketch[], { kind, name, from, to }: PlannedMove): VmSketch[] {
  return vms.map((one) => {
    if (one.name !== name) return one
    const hosts = one.hosts.includes(to) ? one.hosts : one.hosts.replace(from, to)
    return { ...one, hosts: kind === 'guest' ? to + hosts.replace(to, '') : hosts }
  })
}

/** Makes the moves of one plan, each after the check that a daemon makes. */
function rebalanced(nodes: Record<string, NodeSketch>, before: VmSketch[]): VmSketch[] {
  return planVmMoves(surveyed(nodes, before)).moves.reduce((vms, move) => {
    const now = surveyed(nodes, vms).find(({ name }) => name === move.name)!
    expect(whyNotMoved(now, move), move.message).toBeUndefined()
    return moved(vms, move)
  }, before)
}

it('each move is possible in its turn, keeps all hosts, and no guest moves twice', async () => {
  await fc.assert(
    fc.property(networks, ([nodes, vms]) => {
      const counts = (all: VmSketch[]): number[] => all.map(({ hosts }) => new Set(hosts).size)
      expect(counts(rebalanced(nodes, vms))).toEqual(counts(vms))
      const guests = planVmMoves(surveyed(nodes, vms)).moves.filter(({ kind }) => kind === 'guest')
      expect(new Set(guests.map(({ name }) => name)).size).toBe(guests.length)
    }),
    { numRuns: 1_000 },
  )
})

it('repeated plans come to rest', async () => {
  await fc.assert(
    fc.property(networks, ([nodes, first]) => {
      let vms = first
      for (let round = 0; round < 10; round++) vms = rebalanced(nodes, vms)
      expect(planVmMoves(surveyed(nodes, vms)).moves).toEqual([])
    }),
    { numRuns: 300 },
  )
})

it('repeated plans come to rest across sites and trust domains', async () => {
  const letters = fc.array(fc.constantFrom(...'xyz'), { minLength: 5, maxLength: 5 })
  const policy = fc.constantFrom('one', 'spread')
  await fc.assert(
    fc.property(networks, letters, letters, policy, ([plain, first], site, domain, sites) => {
      const nodes = Object.fromEntries(
        NAMES.map((name, at) => [name, { ...plain[name], site: site[at]!, domain: domain[at]! }]),
      )
      let vms: VmSketch[] = first.map((one) => ({ ...one, rules: { ...one.rules, sites } }))
      for (let round = 0; round < 10; round++) vms = rebalanced(nodes, vms)
      expect(planVmMoves(surveyed(nodes, vms)).moves).toEqual([])
    }),
    { numRuns: 200 },
  )
})

it('nothing moves without a rule', async () => {
  await fc.assert(
    fc.property(networks, ([nodes, vms]) => {
      const plain = vms.map((one) => ({ ...one, rules: {}, apartFrom: [] }))
      expect(planVmMoves(surveyed(nodes, plain))).toEqual({ moves: [], obstacles: [] })
    }),
  )
})
