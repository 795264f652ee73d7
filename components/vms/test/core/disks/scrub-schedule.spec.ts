import { expect, test } from 'vitest'
import { isScrubDue } from '../../../src/core/disks/scrub-schedule.ts'

const TIMES = { id: '00000000012c0000', lastAt: undefined, startedAt: 5_100, intervalMs: 1_000 }

test("the first comparison is due at the VM's own point in the interval, and stays due", () => {
  const dueAt = (id: string, now: number): boolean => isScrubDue({ ...TIMES, id }, now)
  expect([5_100, 5_299, 5_300, 9_000].map((now) => dueAt(TIMES.id, now))).toEqual([
    false,
    false,
    true,
    true,
  ])
  expect([6_049, 6_050].map((now) => dueAt('0000000000320000', now))).toEqual([false, true])
})

test('a later one is due an interval after the last, or if that lies far in the future', () => {
  const due = [8_999, 9_000, 7_001, 7_000].map((now) =>
    isScrubDue({ ...TIMES, lastAt: 8_000 }, now),
  )
  expect(due).toEqual([false, true, false, true])
})

test('an interval of 0 disables them', () => {
  expect(isScrubDue({ ...TIMES, lastAt: 0, intervalMs: 0 }, 9_000)).toBe(false)
})
