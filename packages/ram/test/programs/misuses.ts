/** Uses a primary and a standby correctly, or makes three mistakes if told `wrongly`. */
import { setImmediate } from 'node:timers/promises'
import { bringInSync, connect, makeStandby, PAGE, startPrimary } from '../kit/cluster.ts'

const BYTES = 16 * PAGE

async function useCorrectly(): Promise<void> {
  for (const init of [{}, { tier: 'hash' }, { tier: 'shadow' }] as const) {
    await using side = await startPrimary(BYTES, init)
    await using other = makeStandby('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    for (let round = 1; round <= 3; round++) {
      side.region.buffer.fill(round, 0, round * PAGE)
      const checkpoint = await side.primary.checkpoint()
      await checkpoint.acknowledged
    }
    await other.standby.promote()
  }
}

async function useWrongly(): Promise<void> {
  await using side = await startPrimary(BYTES)
  await side.primary.checkpoint()

  await using other = makeStandby('b', BYTES)
  await connect(side, other)
  await bringInSync(side)
  const warned = new AbortController()
  process.once('warning', () => warned.abort())
  const writing = (async (): Promise<void> => {
    for (let count = 0; !warned.signal.aborted; await setImmediate()) {
      side.region.buffer[0] = ++count
    }
  })()
  while (!warned.signal.aborted) {
    const checkpoint = await side.primary.checkpoint()
    await checkpoint.acknowledged
  }
  await writing

  other.region.buffer[PAGE] = 1
  await other.standby.promote()
}

await (process.argv[2] === 'wrongly' ? useWrongly() : useCorrectly())
