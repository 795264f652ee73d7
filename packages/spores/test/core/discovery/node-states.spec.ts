import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { Row } from '../../../src/core/discovery/book.ts'
import { REFUTE_TICKS, TICK_MS } from '../../../src/core/discovery/gossip-model.ts'
import { NodeStates } from '../../../src/core/discovery/node-states.ts'

const node = 'other' as NodeId

/** Returns the states after the first row of a node, whose claim is `ageMs` old. */
function afterFirstRow(claim: Row['claim'], ageMs: number): NodeStates {
  const states = new NodeStates()
  states.update({ entry: { node, version: 1 }, claim, since: 0 } as Row, true, ageMs)
  return states
}

it('gives a node the time to refute a fresh claim, even if that is the first news of it', () => {
  const states = afterFirstRow('away', TICK_MS)
  expect(states.of(node)).toBe('alive')
  for (let tick = 0; tick < REFUTE_TICKS; tick++) states.tick(TICK_MS * (2 + tick))
  expect(states.of(node)).toBe('away')
})

it('believes an old claim at once, and does not take a seed file for a sign of life', () => {
  expect(afterFirstRow('away', REFUTE_TICKS * TICK_MS).of(node)).toBe('away')
  expect(afterFirstRow('unconfirmed', 0).of(node)).toBe('away')
})

it('gives a node new time to refute a claim about a newer version, but not a repeated one', () => {
  const stateAfter = (version: number): string => {
    const states = new NodeStates()
    for (const claimed of [1, version]) {
      const row = { entry: { node, version: claimed }, claim: 'away', since: 0 } as Row
      states.update(row, false, 0)
      for (let tick = 1; tick < REFUTE_TICKS; tick++) states.tick(0)
    }
    return states.of(node)
  }
  expect([1, 2].map(stateAfter)).toEqual(['away', 'alive'])
})
