import type { Clock, MonotonicMs } from '@mycelium/interface'

/** A single resettable timer, for the next deadline of a core state machine. */
export class Alarm {
  readonly #clock: Clock
  readonly #ring: () => void
  #at: MonotonicMs | undefined
  #cancel: (() => void) | undefined

  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock
    this.#ring = ring
  }

  set(at: MonotonicMs | undefined): void {
    if (at === this.#at) return
    this.#cancel?.()
    this.#at = at
    if (at === undefined) return
    this.#cancel = this.#clock.schedule(at, () => {
      this.#at = undefined
      this.#ring()
    })
  }
}
