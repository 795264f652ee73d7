/** The backoff between retries. */
import type { MonotonicMs, Random } from '@mycelium/interface'
import { PAUSE_MS_MAX, PAUSE_MS_MIN, PAUSE_SHARE } from '../../constants.ts'

/**
 * A backoff that is a fraction of the time that the failure has lasted. Recovery is noticed only
 * that fraction late, and the number of retries grows logarithmically. Half of each pause is
 * random, so that clients do not retry in step.
 */
export class Backoff {
  readonly #random: Pick<Random, 'below'>
  #since: MonotonicMs | undefined

  constructor(random: Pick<Random, 'below'>) {
    this.#random = random
  }

  /** Marks the start of a failure, unless one has already started. */
  begin(now: MonotonicMs): void {
    this.#since ??= now
  }

  /**
   * Records a failed attempt.
   * @returns the time of the next
   */
  after(now: MonotonicMs): MonotonicMs {
    this.begin(now)
    const share = (now - (this.#since ?? now)) * PAUSE_SHARE
    const pause = Math.min(Math.max(share, PAUSE_MS_MIN), PAUSE_MS_MAX)
    return now + pause / 2 + this.#random.below(Math.ceil(pause)) / 2
  }

  /** Records a success. */
  end(): void {
    this.#since = undefined
  }
}
