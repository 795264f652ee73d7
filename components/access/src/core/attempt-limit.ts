/** Limits failed logins, with one leaky bucket for each address or name. */
import type { MonotonicMs } from '@mycelium/interface'

/** The most buckets. Further ones are refused, since dropping one would forgive its failures. */
export const BUCKETS_MAX = 4_096

export interface AttemptRate {
  /** The failures that are allowed at once. */
  readonly burst: number
  /** The time after which one more is allowed. */
  readonly intervalMs: number
}

export class AttemptLimit {
  readonly #rate: AttemptRate
  readonly #emptyAt = new Map<string, MonotonicMs>()

  constructor(rate: AttemptRate) {
    this.#rate = rate
  }

  /** Returns how long the next attempt must wait, or 0 if it may be made now. */
  waitMs(key: string, now: MonotonicMs): number {
    const { burst, intervalMs } = this.#rate
    const emptyAt = this.#emptyAt.get(key)
    if (emptyAt !== undefined) return Math.max(0, emptyAt - now - (burst - 1) * intervalMs)
    for (const [other, at] of this.#emptyAt) if (at <= now) this.#emptyAt.delete(other)
    return this.#emptyAt.size < BUCKETS_MAX ? 0 : intervalMs
  }

  /** Counts an attempt as failed. Call it before the check, so that parallel attempts count. */
  charge(key: string, now: MonotonicMs): void {
    this.#emptyAt.set(key, Math.max(now, this.#emptyAt.get(key) ?? now) + this.#rate.intervalMs)
  }

  /** Takes back the charge of an attempt that did not fail. */
  refund(key: string): void {
    const emptyAt = this.#emptyAt.get(key)
    if (emptyAt !== undefined) this.#emptyAt.set(key, emptyAt - this.#rate.intervalMs)
  }
}
