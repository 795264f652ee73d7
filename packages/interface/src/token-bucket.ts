import type { MonotonicMs } from './base.ts'

/** A limit on the rate of traffic. One that counts packets or calls treats each as a byte. */
export interface RateLimit {
  /** The sustained rate. */
  readonly bytesPerSecond: number
  /** The largest burst after an idle period. For `take` it must hold at least one frame. */
  readonly burstBytes: number
}

/** A token bucket rate limiter, which starts full. */
export class TokenBucket {
  #limit: RateLimit
  #tokens: number
  #at: MonotonicMs = -Infinity

  constructor(limit: RateLimit) {
    this.#limit = limit
    this.#tokens = limit.burstBytes
  }

  /** The time from which {@link borrow} succeeds. */
  get readyAt(): MonotonicMs {
    return this.#at + Math.max(0, -this.#tokens) / (this.#limit.bytesPerSecond / 1_000)
  }

  /** Changes the limit. A debt stays, and is paid at the new rate. */
  setLimit(limit: RateLimit, now: MonotonicMs): void {
    this.#refill(now)
    this.#limit = limit
  }

  /** Takes tokens for `bytes`. Returns false, and takes none, if there are too few. */
  take(bytes: number, now: MonotonicMs): boolean {
    this.#refill(now)
    if (this.#tokens < bytes) return false
    this.#tokens -= bytes
    return true
  }

  /**
   * Takes any number of tokens, unless the bucket is in debt, and tells whether it did. Over any
   * period this admits the rate, plus one burst and one request.
   */
  borrow(bytes: number, now: MonotonicMs): boolean {
    if (now < this.readyAt) return false
    this.#refill(now)
    this.#tokens -= bytes
    return true
  }

  #refill(now: MonotonicMs): void {
    const { bytesPerSecond, burstBytes } = this.#limit
    const elapsedMs = this.#at === -Infinity ? 0 : Math.max(0, now - this.#at)
    this.#tokens = Math.min(burstBytes, this.#tokens + (elapsedMs * bytesPerSecond) / 1_000)
    this.#at = now
  }
}
