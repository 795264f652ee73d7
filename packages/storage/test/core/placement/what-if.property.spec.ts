import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { mayTake, planReplicaMoves } from '../../../src/core/placement/what-if.ts'
import { type Nodes, SIZE, TRUST, volumeOn } from './what-if-kit.ts'

const NAMES = [...'abcdef']
const node = fc.record(
  {
    zone: fc.constantFrom('north', 'south', 'west'),
    preference: fc.constantFrom(-17, 0, 1),
    freeBytes: fc.constantFrom(SIZE - 1, SIZE, 9 * SIZE),
    takesCopies: fc.constantFrom(true, true, false),
    unmet: fc.constant('it lacks a label'),
  },
  { requiredKeys: ['zone', 'preference', 'freeBytes', 'takesCopies'] },
)
const networks = fc.record({
  nodes: fc.record(Object.fromEntries(NAMES.map((name) => [name, node]))),
  holders: fc.subarray(NAMES, { minLength: 1, maxLength: 4 }).map((all) => all.join('')),
})

/** Makes the moves of one plan, and checks each. Returns the holders after them. */
function rebalanced(nodes: Nodes, first: string): string {
  const zonesOf = (holders: string): number => new Set([...holders].map((n) => nodes[n]?.zone)).size
  return planReplicaMoves([volumeOn(first, nodes)], TRUST).moves.reduce((holders, move) => {
    const { volume, from, to, reason, losesZone } = move
    const after = holders.replace(from, to)
    expect([holders.includes(from), holders.includes(to)]).toEqual([true, false])
    expect(volume.nodes.some((one) => one.node === to && mayTake(volume, one, TRUST))).toBe(true)
    expect(losesZone).toBe(zonesOf(after) < zonesOf(holders))
    expect(losesZone && reason !== 'require').toBe(false)
    return after
  }, first)
}

it('moves go to eligible nodes, keep zones unless require forbids it, and end', async () => {
  await fc.assert(
    fc.property(networks, ({ nodes, holders: first }) => {
      let holders = first
      for (let round = 0; round < 5; round++) holders = rebalanced(nodes, holders)
      expect(planReplicaMoves([volumeOn(holders, nodes)], TRUST).moves).toEqual([])
    }),
    { numRuns: 500 },
  )
})
