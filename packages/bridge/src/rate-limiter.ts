import type { StreamPacer } from '@mycelium/endpoints'
import { type Clock, TokenBucket } from '@mycelium/interface'

/** How much unused time a bucket saves. More allows longer bursts; less loses time to timers. */
const BURST_MS = 100

/** Shares a rate between its users, who take turns in the order of their requests. */
export class RateLimiter {
  readonly #clock: Clock
  /** The request of each user that waits, oldest first. */
  readonly #waiting = new Map<object, { readonly amount: number; onAdmitted(): void }>()
  #bucket: TokenBucket | undefined
  #cancelTimer: (() => void) | undefined

  /** Without `perSecond`, it admits everything. */
  constructor(clock: Clock, perSecond?: number) {
    this.#clock = clock
    this.setRate(perSecond)
  }

  setRate(perSecond: number | undefined): void {
    if (perSecond === undefined) this.#bucket = undefined
    else {
      const limit = { bytesPerSecond: perSecond, burstBytes: (perSecond / 1_000) * BURST_MS }
      this.#bucket ??= new TokenBucket(limit)
      this.#bucket.setLimit(limit, this.#clock.now())
    }
    this.#schedule()
  }

  /** Returns the pacer of one user, who must {@link leave} at the end. */
  pacerOf(user: object): StreamPacer {
    return {
      admit: (amount, onAdmitted) => {
        if (this.#waiting.size === 0 && this.#take(amount)) return true
        this.#waiting.set(user, { amount, onAdmitted })
        if (this.#cancelTimer === undefined) this.#schedule()
        return false
      },
    }
  }

  /** Drops a user's waiting request. */
  leave(user: object): void {
    if (this.#waiting.delete(user) && this.#waiting.size === 0) this.#schedule()
  }

  /** Takes `amount`. If that has to wait, it returns a promise that resolves afterwards. */
  take(amount: number): Promise<void> | undefined {
    const admitted = Promise.withResolvers<void>()
    return this.pacerOf(admitted).admit(amount, admitted.resolve) ? undefined : admitted.promise
  }

  #take(amount: number): boolean {
    return this.#bucket?.borrow(amount, this.#clock.now()) ?? true
  }

  #schedule(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    if (this.#waiting.size === 0) return
    const at = this.#bucket?.readyAt ?? this.#clock.now()
    this.#cancelTimer = this.#clock.schedule(at, () => this.#admitWaiting())
  }

  #admitWaiting(): void {
    for (const [user, request] of this.#waiting) {
      if (!this.#take(request.amount)) break
      this.#waiting.delete(user)
      request.onAdmitted()
    }
    this.#schedule()
  }
}
