import { expect, it, vi } from 'vitest'
import { createSystemClock } from '../src/index.ts'
import { introduce, newFabric, whenever } from './kit/hosts.ts'

const MINUTE_MS = 60_000

it('both ends know their clock offset, and track it when a clock is set', async () => {
  let aheadMs = 10 * MINUTE_MS
  const clock = { ...createSystemClock(), unixMs: () => Date.now() + aheadMs }
  await using right = await newFabric({ heartbeatMs: 100 })
  await using ahead = await newFabric({}, clock)
  await Promise.all([right.start(), ahead.start()])
  introduce([right, ahead])
  const minutes = (): string =>
    [...right.clocks, ...ahead.clocks].map((one) => Math.round(one.aheadMs / MINUTE_MS)).join()
  await vi.waitUntil(() => minutes() === '10,-10', MINUTE_MS)
  aheadMs = 0
  await vi.waitUntil(() => minutes() === '0,0', MINUTE_MS)
  await ahead.stop()
  await whenever([right], () => right.peers.length === 0)
  expect(right.clocks).toEqual([])
})

it('the clock of a peer is read without joining it, and never from another node', async () => {
  const clock = { ...createSystemClock(), unixMs: () => Date.now() - 120 * MINUTE_MS }
  await using behind = await newFabric({}, clock)
  await using right = await newFabric()
  await Promise.all([right.start(), behind.start()])
  const known = { peer: right.nodeId, addresses: [...behind.addresses, ...right.addresses] }
  expect((await behind.compareClock(known))!.aheadMs / MINUTE_MS).toBeCloseTo(120, 0)
  expect(right.peers).toEqual([])
  await right.stop()
  expect(await behind.compareClock(known)).toBeUndefined()
})
