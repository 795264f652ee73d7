import type { MonotonicMs } from '@mycelium/interface'

/** A limit on the rate of outbound traffic. */
export interface RateLimit {
  /** The sustained rate. */
  readonly bytesPerSecond: number
  /** The largest burst after an idle period. It must hold at least one frame. */
  readonly burstBytes: number
}

/** A token bucket rate limiter, counted in bytes. */
export class TokenBucket {
  readonly #limit: RateLimit
  #tokens: number
  #at: MonotonicMs | undefined

  constructor(limit: RateLimit) {
    this.#limit = limit
    this.#tokens = limit.burstBytes
  }

  /** Takes tokens for `bytes`. Returns false, and takes none, if there are too few. */
  take(bytes: number, now: MonotonicMs): boolean {
    const { bytesPerSecond, burstBytes } = this.#limit
    const elapsedMs = Math.max(0, now - (this.#at ?? now))
    this.#tokens = Math.min(burstBytes, this.#tokens + (elapsedMs * bytesPerSecond) / 1_000)
    this.#at = now
    if (this.#tokens < bytes) return false
    this.#tokens -= bytes
    return true
  }
}
