import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import {
  IDLE_MS_MAX,
  IdleBackoff,
  QUIET_MS_MAX,
  QUIET_PAGES_MAX,
} from '../../../src/core/checkpoint/idle-backoff.ts'

function after(gapMs: number, pages: number): [restMs: number, isWorthCompressing: boolean] {
  const quiet = new IdleBackoff()
  quiet.taken(-gapMs, 0)
  quiet.taken(0, pages)
  return [quiet.until, quiet.isWorthCompressing]
}

it('doubles the interval of small checkpoints up to a limit, and compresses rare ones', () => {
  expect(after(20, 0)).toEqual([40, false])
  expect(after(400, 100)).toEqual([800, true])
  expect(after(QUIET_MS_MAX, 0.8 * QUIET_PAGES_MAX)).toEqual([QUIET_MS_MAX, true])
  expect(after(IDLE_MS_MAX, 100)).toEqual([IDLE_MS_MAX, true])
})

it('shortens the interval immediately for a write-heavy guest', () => {
  expect(after(1_000, QUIET_PAGES_MAX)).toEqual([1_000, true])
  expect(after(1_000, 10 * QUIET_PAGES_MAX)).toEqual([100, false])
})

it('keeps a long interval through a few responses, but not through many or large ones', () => {
  const restAfter = (responses: number, pages: number): [number, boolean] => {
    const quiet = new IdleBackoff()
    quiet.taken(-IDLE_MS_MAX, 100)
    quiet.taken(0, 100)
    for (let count = 1; count <= responses; count++) quiet.taken(10 * count, pages)
    return [Math.round(quiet.until - 10 * responses), quiet.isWorthCompressing]
  }
  expect(restAfter(3, 100)).toEqual([IDLE_MS_MAX, true])
  // A project's disks were measured.
  expect(restAfter(2, 1_500)).toEqual([IDLE_MS_MAX, true])
  expect(restAfter(90, 100)).toEqual([20, false])
  expect(restAfter(1, QUIET_PAGES_MAX)).toEqual([10, false])
})

it('the reference states how much unseen work a takeover can undo', async () => {
  const page = await readFile(
    new URL('../../../../../docs/reference/vms.md', import.meta.url),
    'utf8',
  )
  expect(page).toContain(`can be undone for up to ${IDLE_MS_MAX / 1_000} s`)
})
