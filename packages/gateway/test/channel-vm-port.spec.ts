import { getEventListeners } from 'node:events'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { createVmPort } from '../src/index.ts'

it('retries an unreachable gateway with backoff, without leaking abort listeners', async () => {
  const clock = createVirtualClock()
  const signals: AbortSignal[] = []
  const startedAt = clock.now()
  const triedAt: number[] = []
  const channels: Pick<BulkChannelProvider, 'open'> = {
    open: async (_, __, options) => {
      triedAt.push(clock.now())
      if (options?.signal) signals.push(options.signal)
      return await Promise.reject(new Error('nobody is there'))
    },
  }
  const init = { vm: 'vm', gateways: ['gone' as NodeId] }
  const port = createVmPort({ channels: channels as BulkChannelProvider, clock }, init)
  await clock.advance(60_000)
  const pausesMs = triedAt.slice(1).map((at, index) => Math.round(at - (triedAt[index] ?? 0)))
  const pauseAfter = (ms: number) => pausesMs[triedAt.findLastIndex((at) => at <= startedAt + ms)]
  // A daemon restarts within a few seconds.
  expect([0, 2_000, 50_000].map(pauseAfter)).toEqual([100, 250, 1_600])
  expect(pauseAfter(4_000)).toBeLessThanOrEqual(400)
  const [signal] = signals
  expect(signal && getEventListeners(signal, 'abort')).toHaveLength(1)
  await port[Symbol.asyncDispose]()
})
