/**
 * Epochs of a guest that writes little come seldom. Nobody has seen what it did since the last one,
 * or that would have had an epoch at once; but each costs a pause, and the pages that any kernel
 * writes again and again. ADR 38 has the measurement.
 */
import type { MonotonicMs } from '@mycelium/interface'

/** Longer: less traffic. Shorter: a takeover undoes less, and a burst is noticed sooner. */
export const QUIET_MS_MAX = 4_000
/** What an epoch may gather, 16 MiB: the next output waits until that is sent. */
export const QUIET_PAGES_MAX = 4_096
/** Epochs so far apart are worth the milliseconds that compression takes. */
const SELDOM_MS = 200

export class Quiet {
  #startedAt: MonotonicMs | undefined
  #until: MonotonicMs = -Infinity
  #isWorthPacking = false

  /** No epoch is needed before, unless somebody waits for one. */
  get until(): MonotonicMs {
    return this.#until
  }

  /** Of the last epoch. */
  get isWorthPacking(): boolean {
    return this.#isWorthPacking
  }

  /** The time to the next epoch doubles at most, so it is short after a time of much output. */
  taken(startedAt: MonotonicMs, pages: number): void {
    const gapMs = startedAt - (this.#startedAt ?? startedAt)
    this.#startedAt = startedAt
    this.#until = startedAt + Math.min(QUIET_MS_MAX, gapMs * Math.min(2, QUIET_PAGES_MAX / pages))
    this.#isWorthPacking = gapMs >= SELDOM_MS && pages <= QUIET_PAGES_MAX
  }
}
