import type { Clock, Random } from '@mycelium/interface'

/** Each clock drifts at most 0.5 % from true time, so any two differ by at most 1 %. */
const DRIFT_PER_MILLION_MAX = 5_000
const OFFSET_MS_MAX = 1_000_000
const ROUNDING_MS = 1e-6

/** A machine's clock, with an arbitrary origin and a slightly wrong rate. */
export class DriftingClock {
  readonly #clock: Clock
  readonly #rate: number
  readonly #offset: number

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    const drift = random.below(2 * DRIFT_PER_MILLION_MAX + 1) - DRIFT_PER_MILLION_MAX
    this.#rate = 1 + drift / 1e6
    this.#offset = random.below(OFFSET_MS_MAX)
  }

  now(): number {
    return this.#offset + this.#rate * this.#clock.now()
  }

  toTrue(local: number): number {
    return (local - this.#offset) / this.#rate
  }

  schedule(at: number, callback: () => void): () => void {
    // Rounding must not fire a timer early: the callback would schedule the same time again.
    return this.#clock.schedule(this.toTrue(at) + ROUNDING_MS, callback)
  }
}
