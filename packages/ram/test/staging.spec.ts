/** Tests pages that are written while a checkpoint is in flight. */
import { expect, it, onTestFinished } from 'vitest'
import {
  bringInSync,
  connect,
  firstDifference,
  makeStandby,
  PAGE,
  replicate,
  stampPages,
  startPrimary,
} from './kit/cluster.ts'

const BYTES = 256 * PAGE

it('pages written while a checkpoint is in flight count once, and go in the next', async () => {
  const side = await startPrimary(BYTES)
  const other = makeStandby('b', BYTES)
  onTestFinished(async () => {
    await side[Symbol.asyncDispose]()
    await other[Symbol.asyncDispose]()
  })
  const { opener } = await connect(side, other)
  await bringInSync(side)
  const { primary, region } = side
  stampPages(region, 0, 30)
  await primary.stage()
  expect(primary.stats().waitingPages, 'without an epoch on its way').toBe(0)
  // The checkpoint is sealed, but its footer is blocked.
  const stuck = Promise.withResolvers<void>()
  const isSending = Promise.withResolvers<void>()
  const send = opener.send.bind(opener)
  opener.send = async (...args) => {
    isSending.resolve()
    await stuck.promise
    await send(...args)
  }
  const moment = region.buffer.slice()
  const replicated = replicate(side)
  await isSending.promise
  expect(primary.stats().waitingPages).toBe(30)
  for (const [first, count, waiting] of [
    [100, 10, 40],
    [105, 10, 45],
    [100, 10, 45],
  ] as const) {
    stampPages(region, first, count, waiting)
    await primary.stage()
    expect(primary.stats().waitingPages).toBe(waiting)
  }
  stuck.resolve()
  await replicated
  expect(firstDifference(moment, other.region.buffer)).toBeUndefined()
  expect(primary.stats().waitingPages).toBe(15)
  await replicate(side)
  expect(primary.stats().waitingPages).toBe(0)
  expect(firstDifference(region.buffer, other.region.buffer)).toBeUndefined()
})
