import { expect, onTestFinished, test, vi } from 'vitest'
import { RetryingVolume } from '../../../src/component/mount/retrying-volume.ts'

test('a mount asks for a missing daemon often at first, and later once a second', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const attach = vi.fn<() => Promise<never>>().mockRejectedValue(new Error('no node runs here'))
  await using _ = new RetryingVolume({ id: 'data', sizeBytes: 1, attach, onFailed: () => {} })
  const attemptsIn = async (ms: number): Promise<number> => {
    attach.mockClear()
    await vi.advanceTimersByTimeAsync(ms)
    return attach.mock.calls.length
  }
  expect(await attemptsIn(2_000)).toBeGreaterThan(10)
  await attemptsIn(10_000)
  expect(await attemptsIn(10_000)).toBe(10)
})
