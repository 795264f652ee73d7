/** How many streams are audited one by one in a burst. */
export const AUDITED_BURST = 1_000
/** The time in which the budget grows by one. At this rate, a day takes about 5 MB of the log. */
export const AUDITED_INTERVAL_MS = 10_000

/** A token bucket that keeps the other side of a bridge from filling the audit log. */
export class AuditBudget {
  /** The time at which the budget was, or would have been, empty. */
  #emptyAt = -Infinity

  /** Returns whether one more entry may be written, and counts it if so. */
  take(now: number): boolean {
    const from = Math.max(this.#emptyAt, now - AUDITED_BURST * AUDITED_INTERVAL_MS)
    if (from + AUDITED_INTERVAL_MS > now) return false
    this.#emptyAt = from + AUDITED_INTERVAL_MS
    return true
  }
}
