import { setImmediate } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'

// A warning is emitted once, and other test files may have caused it in the same modules.
vi.resetModules()
const { bringInSync, connect, makeStandby, PAGE, startPrimary } = await import('./kit/cluster.ts')

const BYTES = 16 * PAGE

/** Returns a function that resolves to the warnings since its last call. */
function collectWarnings(): () => Promise<string> {
  const messages: string[] = []
  const note = ({ message }: Error): void => void messages.push(message)
  process.on('warning', note)
  onTestFinished(() => void process.off('warning', note))
  return async () => (await setImmediate(), messages.splice(0).join('\n'))
}

it.each([{}, { tier: 'hash' }, { tier: 'shadow' }] as const)(
  'correct use causes no warning, with %o',
  async (init) => {
    const warnings = collectWarnings()
    await using side = await startPrimary(BYTES, init)
    await using other = makeStandby('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    for (let round = 1; round <= 3; round++) {
      side.region.buffer.fill(round, 0, round * PAGE)
      await (
        await side.primary.checkpoint()
      ).acknowledged
    }
    await other.standby.promote()
    expect(await warnings()).toBe('')
  },
)

it('warns of no standby, of writes during a checkpoint, and of writes to a standby', async () => {
  const warnings = collectWarnings()
  await using side = await startPrimary(BYTES)
  await side.primary.checkpoint()
  expect(await warnings()).toMatch(/without any standby/)

  await using other = makeStandby('b', BYTES)
  await connect(side, other)
  await bringInSync(side)
  let isWriting = true
  const writing = (async (): Promise<void> => {
    for (let count = 0; isWriting; await setImmediate()) side.region.buffer[0] = ++count
  })()
  let said = ''
  while (said === '') {
    await (
      await side.primary.checkpoint()
    ).acknowledged
    said = await warnings()
  }
  isWriting = false
  await writing
  expect(said).toMatch(/written during checkpoint/)

  other.region.buffer[PAGE] = 1
  await other.standby.promote()
  expect(await warnings()).toMatch(/written before promote/)
})
