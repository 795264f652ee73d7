import { describe, expect, it } from 'vitest'
import type { KeyValueState } from '../src/index.ts'
import {
  createMemoryKeyValueStates,
  keyValueStateCases,
  type KeyValueStateSetup,
  type MemoryKeyValueStatesInit,
} from '../src/testing.ts'
import { ManualClock } from './manual-clock.ts'

const QUOTA_BYTES = 4 * 1_024 * 1_024

function setupWith(init: MemoryKeyValueStatesInit): () => Promise<KeyValueStateSetup> {
  return async () => {
    const clock = new ManualClock()
    const group = createMemoryKeyValueStates({ clock }, { quotaBytes: QUOTA_BYTES, ...init })
    return {
      clients: group.states.map((state) => ({ state })),
      clock,
      limits: { callsMax: 4_096, quotaBytes: QUOTA_BYTES },
      elapse: async (ms) => clock.elapse(ms),
      setConnected: async (index, connected) => {
        if (connected) group.connect(index)
        else group.disconnect(index)
      },
      restart: async () => group.restart(),
      compact: async (revision) => group.compact(revision),
      close: async (index) => group.close(index),
      [Symbol.asyncDispose]: async () => {
        await group.stop()
        expect(clock.pending).toBe(0)
      },
    }
  }
}

for (const disconnected of ['wait', 'reject'] as const) {
  describe(`in-memory states that ${disconnected} when disconnected satisfy the contract`, () => {
    for (const { name, run } of keyValueStateCases) it(name, () => run(setupWith({ disconnected })))
  })
}

describe('in-memory states', () => {
  const clock = new ManualClock()

  it('refuse invalid counts and unknown clients', () => {
    for (const count of [0, 1.5, Number.NaN]) {
      expect(() => createMemoryKeyValueStates({ clock }, { clientsCount: count })).toThrow(
        /^clientsCount/,
      )
      expect(() => createMemoryKeyValueStates({ clock }, { revisionsMax: count })).toThrow(
        /^revisionsMax/,
      )
    }
    const { disconnect } = createMemoryKeyValueStates({ clock }, { clientsCount: 1 })
    expect(() => disconnect(1)).toThrow(/^index must be a client, got 1/)
  })

  it('keep the configured number of revisions', async () => {
    const { states } = createMemoryKeyValueStates({ clock }, { clientsCount: 1, revisionsMax: 2 })
    const state = states[0] as KeyValueState
    const success = [{ type: 'put', key: 'k', value: new Uint8Array() }] as const
    for (let round = 0; round < 3; round++) await state.transact({ compare: [], success })
    await state.get('k', { revision: 2n })
    const compacted = state.get('k', { revision: 1n })
    await expect(compacted).rejects.toMatchObject({ compactRevision: 2n })
  })

  it('allow at most 4,096 pending calls per client', async () => {
    const group = createMemoryKeyValueStates({ clock }, { clientsCount: 1 })
    const state = group.states[0] as KeyValueState
    group.disconnect(0)
    const calls = Array.from({ length: 4_096 }, () => state.get('k'))
    await expect(state.get('k')).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
    group.connect(0)
    await Promise.all(calls)
  })
})
