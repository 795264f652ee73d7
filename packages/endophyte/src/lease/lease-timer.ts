import type { Clock, MonotonicMs } from '@mycelium/interface'

export interface LeaseTimerDeps {
  readonly lease: {
    readonly lasts?: boolean
    readonly validUntil: MonotonicMs
    addEventListener(type: 'renewed', listener: () => void, options: { signal: AbortSignal }): void
  }
  readonly clock: Clock
  readonly signal: AbortSignal
  /** If set, the lease is tracked even if it does not last, and is late this much earlier. */
  readonly leadMs?: number
  /** Called when the lease becomes late, and when it is in time again. */
  changed(isInTime: boolean): void
}

/**
 * Tracks whether a lease that lasts has been renewed in time. Any other lease always counts as in
 * time, because the guard ends its guest first.
 */
export class LeaseTimer {
  readonly #deps: LeaseTimerDeps
  #isInTime = true
  #renewed = Promise.withResolvers<void>()
  #cancel = (): void => {}

  constructor(deps: LeaseTimerDeps) {
    this.#deps = deps
    const { lease, signal } = deps
    if (this.#lateAt === Infinity) return
    lease.addEventListener('renewed', () => this.#follow(), { signal })
    signal.addEventListener('abort', () => {
      this.#cancel()
      this.#renewed.resolve()
    })
    this.#arm()
  }

  get isInTime(): boolean {
    return this.#isInTime
  }

  /** Resolves when the lease is in time, or the signal has aborted. */
  async untilInTime(): Promise<void> {
    if (!this.#isInTime) await this.#renewed.promise
  }

  /** Reads the clock. Call it before each output, because a paused process runs no timers. */
  check(): void {
    const { clock, changed } = this.#deps
    const isInTime = clock.now() < this.#lateAt
    if (isInTime === this.#isInTime) return
    this.#isInTime = isInTime
    if (isInTime) {
      this.#renewed.resolve()
      this.#renewed = Promise.withResolvers()
    }
    changed(isInTime)
  }

  get #lateAt(): MonotonicMs {
    const { lease, leadMs } = this.#deps
    return lease.lasts === true || leadMs !== undefined
      ? lease.validUntil - (leadMs ?? 0)
      : Infinity
  }

  #follow(): void {
    this.check()
    this.#arm()
  }

  #arm(): void {
    const { clock } = this.#deps
    this.#cancel()
    if (this.#isInTime) this.#cancel = clock.schedule(this.#lateAt, () => this.#follow())
  }
}
