import type { Clock, MonotonicMs } from './base.ts'
import { createSystemClock } from './system-clock.ts'

/** One resettable timer, for the next deadline of a state machine. It is unset when it rings. */
export class Alarm implements Disposable {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #ring: () => void
  #at: MonotonicMs = Infinity
  #cancel: (() => void) | undefined
  #isDisposed = false

  constructor(ring: () => void, clock: Pick<Clock, 'schedule'> = createSystemClock()) {
    this.#clock = clock
    this.#ring = ring
  }

  /** The time at which it rings, or `Infinity` while it is unset. */
  get at(): MonotonicMs {
    return this.#at
  }

  /** Moves it to this time. `undefined` and `Infinity` unset it. */
  set(at: MonotonicMs = Infinity): void {
    if (at === this.#at || this.#isDisposed) return
    this.#cancel?.()
    this.#at = at
    if (at === Infinity) return
    this.#cancel = this.#clock.schedule(at, () => {
      this.#at = Infinity
      this.#ring()
    })
  }

  /** Makes it ring at this time or earlier, so that many deadlines can share it. */
  advance(at: MonotonicMs): void {
    if (at < this.#at) this.set(at)
  }

  /** Unsets it for good. */
  [Symbol.dispose](): void {
    this.set(undefined)
    this.#isDisposed = true
  }
}
