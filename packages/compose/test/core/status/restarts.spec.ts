import { expect, it } from 'vitest'
import {
  type ContainerEvent,
  hasJustCrashed,
  keepsRestarting,
  mergeRestarts,
  QUIET_MS,
  RESTART_WINDOW_MS,
  type Restarts,
  restartsOf,
  restartsText,
} from '../../../src/core/status/restarts.ts'

/** Counts the restarts in a history such as `start 0, die 5 137`: seconds, and an exit code. */
function count(
  history: string,
  { totalCount = 9, hasEnded = false, nowMs = 100_000 } = {},
): Restarts | undefined {
  const events = history.split(', ').map((one) => {
    const [action, seconds, code = 1] = one.split(' ')
    return { action, atMs: Number(seconds) * 1000, exitCode: Number(code) } as ContainerEvent
  })
  const finishedAtMs = events.findLast(({ action }) => action === 'die')?.atMs ?? 0
  return restartsOf({ totalCount, hasEnded, finishedAtMs, events }, nowMs)
}

it('counts only the exits after which the restart policy acted', () => {
  const history = 'die 1, start 2, die 3, start 4, die 5'
  expect(count(history)?.count).toBe(3)
  expect(count(history, { totalCount: 2 })?.count).toBe(2)
  expect(count(history, { totalCount: 0 })).toBeUndefined()
  expect(count(history, { hasEnded: true })?.count).toBe(2)
  expect(count('die 5', { hasEnded: true })).toBeUndefined()
})

it('forgets a restart after 10 minutes', () => {
  const at = (ms: number) => count('die 1, die 2', { nowMs: RESTART_WINDOW_MS + ms })?.count
  expect([1000, 1001, 2000, 2001].map(at)).toEqual([2, 1, 1, undefined])
})

it.each([
  ['start 0, oom 9, die 10, start 11', 'out-of-memory'],
  ['start 0, die 10, oom 11, start 12', 'out-of-memory'],
  ['oom 1, die 2, start 3, die 4, start 5', 'exited'],
  ['die 2, start 3, oom 4', 'exited'],
  ['die 2 137, start 3, oom 4', 'out-of-memory'],
  ['die 2 137, start 3, oom 33', 'exited'],
  ['start 0, oom 1, die 31', 'out-of-memory'],
  ['start 0, oom 1, die 32', 'exited'],
  ['start 0, oom 1, die 50 137', 'out-of-memory'],
  ['oom 1, start 2, die 50 137', 'exited'],
  ['start 3', 'unknown'],
])('finds the reason of the last restart in %s', (history, reason) => {
  expect(count(history)?.reason).toBe(reason)
})

it('prefers the longer memory of the watcher, unless the owner has restarted since', () => {
  const own = { count: 1, totalCount: 5, reason: 'unknown' } as const
  const watched = { count: 4, totalCount: 5, reason: 'out-of-memory' } as const
  expect(mergeRestarts(own, watched)).toEqual(watched)
  expect(mergeRestarts({ ...own, reason: 'exited' }, watched)).toMatchObject({ reason: 'exited' })
  expect(mergeRestarts({ ...own, totalCount: 4 }, watched).count).toBe(1)
  expect(mergeRestarts(own, undefined)).toBe(own)
})

it.each([
  [2, 'exited', false, 'restarted 2 times in 10 min, last: exit code 7'],
  [3, 'unknown', true, 'restarted 3 times in 10 min'],
  [1, 'out-of-memory', true, 'restarted once in 10 min, last: out of memory'],
] as const)('judges and describes %i restarts: %s', (count, reason, isTroubled, text) => {
  const restarts = { count, totalCount: count, reason, exitCode: 7 }
  expect([keepsRestarting(restarts), restartsText(restarts)]).toEqual([isTroubled, text])
})

it('counts a failure as a recent crash for a minute, and a successful exit never', () => {
  const after = (exitCode: number | undefined, ms: number): boolean =>
    hasJustCrashed({ count: 1, totalCount: 1, reason: 'exited', exitCode }, ms)
  expect([after(1, QUIET_MS - 1), after(undefined, 0)]).toEqual([true, true])
  expect([after(1, QUIET_MS), after(0, 0)]).toEqual([false, false])
})
