import type { Clock, MonotonicMs } from '@mycelium/interface'

/** A timer is postponed at most this many times in each window. */
const POSTPONEMENTS = { countMax: 8, windowMs: 250 } as const

/**
 * The one timer of a channel. It never fires late. On a quiet channel it follows the deadline,
 * because a needless wake-up costs far more than a new timer. On a busy one nearly every message
 * postpones the deadline, so it stays and fires early.
 */
export class ChannelTimer {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #fire: () => void
  #armed: { readonly at: MonotonicMs; readonly cancel: () => void } | undefined
  #windowEndsAt: MonotonicMs = -Infinity
  #postponements = 0

  constructor(clock: Pick<Clock, 'schedule'>, fire: () => void) {
    this.#clock = clock
    this.#fire = fire
  }

  /** Sets the deadline, or removes it. */
  set(at: MonotonicMs | undefined, now: MonotonicMs): void {
    const armed = this.#armed
    if (at === armed?.at) return
    if (armed && at !== undefined && at > armed.at && !this.#mayPostpone(now)) return
    armed?.cancel()
    this.#armed = undefined
    if (at === undefined) return
    const cancel = this.#clock.schedule(at, () => {
      this.#armed = undefined
      this.#fire()
    })
    this.#armed = { at, cancel }
  }

  #mayPostpone(now: MonotonicMs): boolean {
    if (now >= this.#windowEndsAt) {
      this.#windowEndsAt = now + POSTPONEMENTS.windowMs
      this.#postponements = 0
    }
    return this.#postponements++ < POSTPONEMENTS.countMax
  }
}
