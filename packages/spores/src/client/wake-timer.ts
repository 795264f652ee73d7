import type { Clock, MonotonicMs } from '@mycelium/interface'

/**
 * One timer for many deadlines. It is set to the earliest and is not moved when that call
 * completes. When it fires, its owner finds the next deadline, so a call needs no timer of its own.
 */
export class WakeTimer {
  readonly #clock: Clock
  readonly #wake: () => void
  #at: MonotonicMs = Infinity
  #cancel: (() => void) | undefined

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock
    this.#wake = wake
  }

  /** Makes the timer fire at this time or earlier. */
  arm(at: MonotonicMs): void {
    if (at >= this.#at) return
    this.#cancel?.()
    this.#at = at
    this.#cancel = this.#clock.schedule(at, () => {
      this.#at = Infinity
      this.#cancel = undefined
      this.#wake()
    })
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#at = Infinity
  }
}
