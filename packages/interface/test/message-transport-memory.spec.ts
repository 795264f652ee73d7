import { describe, expect, it } from 'vitest'
import type { NodeId } from '../src/index.ts'
import {
  createMemoryTransports,
  messageTransportCases,
  type MessageTransportSetup,
} from '../src/testing.ts'
import { ManualClock } from './manual-clock.ts'

const names = ['a', 'b', 'c'] as NodeId[]

async function setup(): Promise<MessageTransportSetup> {
  const clock = new ManualClock()
  const init = { messageBytesMax: 10_000, handlersMax: 8 }
  const { transports, connect, disconnect } = createMemoryTransports({ clock }, names, init)
  return {
    transports,
    handlersMax: init.handlersMax,
    disconnect: async (one, other) => disconnect(one, other),
    connect: async (one, other) => connect(one, other),
    elapse: async (ms) => clock.elapse(ms),
    [Symbol.asyncDispose]: async () => expect(clock.pending).toBe(0),
  }
}

describe('the in-memory transports satisfy the contract', () => {
  for (const { name, run } of messageTransportCases) it(name, () => run(setup))
})

it('refuses duplicate names and unknown nodes', () => {
  const clock = new ManualClock()
  expect(() => createMemoryTransports({ clock }, ['a', 'a'] as NodeId[])).toThrow(/^names/)
  const { connect } = createMemoryTransports({ clock }, names)
  expect(() => connect('a' as NodeId, 'x' as NodeId)).toThrow(/^name must be a member/)
})

it('the queue is full at its message limit and at its byte limit', () => {
  const clock = new ManualClock()
  const init = { messageBytesMax: 100, queueBytesMax: 150, queueMax: 3 }
  const { transports } = createMemoryTransports({ clock }, names, init)
  const [a] = transports
  const [, b, c] = names
  expect([1, 2, 3, 4].map(() => a?.send(b as NodeId, []))).toEqual([true, true, true, false])
  const lengths = [100, 50, 1].map((length) => a?.send(c as NodeId, new Uint8Array(length)))
  expect(lengths).toEqual([true, true, false])
})
