import { getEventListeners } from 'node:events'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { createVmPort } from '../src/index.ts'

it('retries an unreachable gateway with backoff, without leaking abort listeners', async () => {
  const clock = createVirtualClock()
  const signals: AbortSignal[] = []
  const channels: Pick<BulkChannelProvider, 'open'> = {
    open: async (_, __, options) => {
      if (options?.signal) signals.push(options.signal)
      return await Promise.reject(new Error('nobody is there'))
    },
  }
  const init = { vm: 'vm', gateways: ['gone' as NodeId] }
  const port = createVmPort({ channels: channels as BulkChannelProvider, clock }, init)
  await clock.advance(3_000)
  expect(signals).toHaveLength(5)
  await clock.advance(16_000)
  expect(signals).toHaveLength(15)
  const [signal] = signals
  expect(signal && getEventListeners(signal, 'abort')).toHaveLength(1)
  await port[Symbol.asyncDispose]()
})
