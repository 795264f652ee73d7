import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { LeaseContestDeps } from './lease-contest.ts'

/** A shorter silence is part of any takeover, and is not reported. */
export const SILENCE_MS_MIN = 1_000

/** Measures how long a virtual IP does not answer when it comes to this machine from another. */
export class AddressSilence {
  readonly #clock: Clock
  #since: MonotonicMs | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the watches for the contest. A silence begins when they find the holder down. */
  through(machines: LeaseContestDeps['machines']): LeaseContestDeps['machines'] {
    return {
      watch: (holder, changed) => {
        this.#since = undefined
        return machines.watch(holder, (isDown) => {
          if (isDown) this.begin()
          else this.#since = undefined
          changed(isDown)
        })
      },
    }
  }

  begin(): void {
    this.#since ??= this.#clock.now()
  }

  /** Notes that the address answers, and returns the length of a silence that this ends. */
  end(): number | undefined {
    const silentMs = this.#clock.now() - (this.#since ?? Infinity)
    this.#since = undefined
    return silentMs >= SILENCE_MS_MIN ? Math.round(silentMs) : undefined
  }
}
