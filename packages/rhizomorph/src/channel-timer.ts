import type { Clock, MonotonicMs } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'

/** A timer is postponed at most this many times in each window. */
const POSTPONEMENTS = { countMax: 8, windowMs: 250 } as const

/**
 * The one timer of a channel. It never fires late. On a quiet channel it follows the deadline,
 * because a needless wake-up costs far more than a new timer. On a busy one nearly every message
 * postpones the deadline, so it stays and fires early.
 */
export class ChannelTimer {
  readonly #alarm: Alarm
  #windowEndsAt: MonotonicMs = -Infinity
  #postponements = 0

  constructor(clock: Pick<Clock, 'schedule'>, fire: () => void) {
    this.#alarm = new Alarm(fire, clock)
  }

  /** Sets the deadline, or removes it. */
  set(at: MonotonicMs | undefined, now: MonotonicMs): void {
    const isLater = at !== undefined && at > this.#alarm.at
    if (!isLater || this.#mayPostpone(now)) this.#alarm.set(at)
  }

  #mayPostpone(now: MonotonicMs): boolean {
    if (now >= this.#windowEndsAt) {
      this.#windowEndsAt = now + POSTPONEMENTS.windowMs
      this.#postponements = 0
    }
    return this.#postponements++ < POSTPONEMENTS.countMax
  }
}
