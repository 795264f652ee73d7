import type { MonotonicMs } from '@mycelium/interface'

/** How much unused time a bucket saves. More allows longer bursts; less loses time to timers. */
const BURST_MS = 100

/**
 * A token bucket that may go into debt, so that it admits a request of any size. Over any period it
 * admits the rate, plus one burst and one request.
 */
export class TokenBucket {
  #perMs: number
  #balance: number
  #at: MonotonicMs

  constructor(perSecond: number, now: MonotonicMs) {
    this.#perMs = perSecond / 1_000
    this.#balance = this.#perMs * BURST_MS
    this.#at = now
  }

  /** The time from which {@link take} succeeds. */
  get readyAt(): MonotonicMs {
    return this.#at + Math.max(0, -this.#balance) / this.#perMs
  }

  /** Changes the rate. A debt stays, and is paid at the new rate. */
  setRate(perSecond: number, now: MonotonicMs): void {
    this.#refill(now)
    this.#perMs = perSecond / 1_000
  }

  /** Takes `amount` tokens unless the bucket is in debt, and tells whether it did. */
  take(amount: number, now: MonotonicMs): boolean {
    if (now < this.readyAt) return false
    this.#refill(now)
    this.#balance -= amount
    return true
  }

  #refill(now: MonotonicMs): void {
    const earned = (now - this.#at) * this.#perMs
    this.#balance = Math.min(this.#balance + earned, this.#perMs * BURST_MS)
    this.#at = now
  }
}
