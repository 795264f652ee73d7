import { lastDueAt, openSpanOf } from '@mycelium/component/core'
import type { UnixMs } from '@mycelium/interface'
import { type Attempt, isOfDay, type UpdateWindow } from '../../core/updates/schedule.ts'

const HOUR_MS = 3_600_000

/**
 * True if a window is closed, and had no attempt without an obstacle when it was last open.
 * @param changedAt - when the project was last changed. Earlier windows do not count.
 */
export function wasWindowMissed(
  window: UpdateWindow,
  last: Attempt | undefined,
  { changedAt, now }: Record<'changedAt' | 'now', UnixMs>,
): boolean {
  const openingBefore = (time: UnixMs) => lastDueAt({ ...window, at: window.from }, time)
  let opensAt = openingBefore(now)
  if (openSpanOf(window, now) && isOfDay(window, opensAt)) return false
  while (!isOfDay(window, opensAt)) opensAt = openingBefore(opensAt - 12 * HOUR_MS)
  if (opensAt < Math.max(window.since, changedAt)) return false
  // A change of summer time since then shifts `opensAt` by an hour.
  return last === undefined || last.at < opensAt - HOUR_MS || last.obstacle !== undefined
}
