import type { Clock } from '@mycelium/interface'
import { Alarm, unlessAborted } from '@mycelium/interface/system'
import { POLL_EVERY_MS } from '../constants.ts'

/** Limits how many watches of one client long-poll at once. The others poll together on a timer. */
export class PollSlots {
  readonly #clock: Clock
  #left: number
  readonly #waiting = new Set<() => void>()
  /** One timer serves all waiters. Separate timers would fire in separate turns. */
  readonly #timer: Alarm

  constructor(clock: Clock, max: number) {
    this.#clock = clock
    this.#left = max
    this.#timer = new Alarm(() => [...this.#waiting].forEach((resolve) => resolve()), clock)
  }

  /**
   * Takes a slot.
   * @returns false if none is free
   */
  take(): boolean {
    if (this.#left === 0) return false
    this.#left--
    return true
  }

  giveBack(): void {
    this.#left++
  }

  /**
   * Resolves at the next poll time. All waiters wake in one turn, so that their requests are
   * batched. Rejects with `signal.reason`.
   */
  async untilNextPoll(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.add(resolve)
    this.#timer.advance(this.#clock.now() + POLL_EVERY_MS)
    try {
      await unlessAborted(promise, signal)
    } finally {
      this.#waiting.delete(resolve)
      if (this.#waiting.size === 0) this.#timer.set(undefined)
    }
  }
}
