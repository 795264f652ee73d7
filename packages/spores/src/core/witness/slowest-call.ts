import type { MonotonicMs } from '@mycelium/interface'
import { TICK_GAP_MS_MAX } from '../../constants.ts'

const MINUTE_MS = 60_000
const MINUTES = 60

export interface WitnessCall {
  readonly askedAt: MonotonicMs
  /** Other calls count double, because a creation has to read first. */
  readonly isCreation: boolean
}

/**
 * Estimates how long taking the vote may last, from the witness's slowest response in the last
 * hour.
 */
export class SlowestCall {
  readonly #byMinute = new Map<number, number>()
  #tickedAt: MonotonicMs = -Infinity
  /** The time since which this process has run without being paused. */
  #steadySince: MonotonicMs = -Infinity

  get ms(): number {
    return Math.max(0, ...this.#byMinute.values())
  }

  tick(now: MonotonicMs): void {
    if (now - this.#tickedAt > TICK_GAP_MS_MAX) this.#steadySince = now
    this.#tickedAt = now
    for (const minute of this.#byMinute.keys()) {
      if (now / MINUTE_MS - minute <= MINUTES + 1) break
      this.#byMinute.delete(minute)
    }
  }

  answered({ askedAt, isCreation }: WitnessCall, now: MonotonicMs): void {
    this.tick(now)
    if (askedAt < this.#steadySince) return
    const ms = Math.ceil(now - askedAt) * (isCreation ? 1 : 2)
    const minute = Math.floor(now / MINUTE_MS)
    this.#byMinute.set(minute, Math.max(this.#byMinute.get(minute) ?? 0, ms))
  }
}
