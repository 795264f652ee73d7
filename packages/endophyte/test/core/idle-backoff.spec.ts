import { expect, it } from 'vitest'
import { IdleBackoff, QUIET_MS_MAX, QUIET_PAGES_MAX } from '../../src/core/idle-backoff.ts'

function after(gapMs: number, pages: number): [restMs: number, isWorthCompressing: boolean] {
  const quiet = new IdleBackoff()
  quiet.taken(-gapMs, 0)
  quiet.taken(0, pages)
  return [quiet.until, quiet.isWorthCompressing]
}

it('doubles the interval of small checkpoints up to a limit, and compresses rare ones', () => {
  expect(after(20, 0)).toEqual([40, false])
  expect(after(400, 100)).toEqual([800, true])
  expect(after(QUIET_MS_MAX, 100)).toEqual([QUIET_MS_MAX, true])
})

it('shortens the interval immediately for a write-heavy guest', () => {
  expect(after(1_000, QUIET_PAGES_MAX)).toEqual([1_000, true])
  expect(after(1_000, 10 * QUIET_PAGES_MAX)).toEqual([100, false])
})
