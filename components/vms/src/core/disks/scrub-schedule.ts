/** Decides when the disks of a guest are compared next. */

export interface ScrubTimes {
  /** The VM's id, which is random and hexadecimal. */
  readonly id: string
  /** When the last comparison has ended, if there was one. All times are Unix ms. */
  readonly lastAt: number | undefined
  /** When this daemon has started. */
  readonly startedAt: number
  /** The interval, or 0 for none. */
  readonly intervalMs: number
}

/**
 * Returns true if a comparison is due. The first one of each VM has its own point in the interval,
 * so that neither an upgrade nor a new network compares all disks at once.
 */
export function isScrubDue(
  { id, lastAt, startedAt, intervalMs }: ScrubTimes,
  now: number,
): boolean {
  if (intervalMs === 0) return false
  // A time far in the future came from a wrong clock.
  if (lastAt !== undefined) return Math.abs(now - lastAt) >= intervalMs
  const offsetMs = Number.parseInt(id.slice(0, 12), 16) % intervalMs
  const turnOf = (at: number): number => Math.floor((at - offsetMs) / intervalMs)
  return turnOf(now) > turnOf(startedAt)
}
