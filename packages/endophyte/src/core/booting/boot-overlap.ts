/**
 * Decides when a host that waits for a guest's lease boots that guest early. Such a guest gets no
 * disk and sends nothing, so a wrong decision only wastes work. This bounds that waste.
 */
import type { MonotonicMs } from '@mycelium/interface'

/**
 * How many lease durations an early boot waits. A renewal causes no event, so a lease that is not
 * free by then counts as renewed. A new leader of the voters begins a lease's duration anew.
 */
export const WAIT_TTLS = 3
/** The pause after a wasted boot. It doubles with each further one, since probes may flap. */
export const PAUSE_MS: Readonly<Record<'min' | 'max', number>> = { min: 10_000, max: 600_000 }

/**
 * - `down`, `up`: the probes of the guest's host fail, or are answered again
 * - `taken`: another host has got the lease
 * - `failed`: the early guest has ended, or could not start
 * - `granted`: this host has got the lease. An early guest then goes on, and nothing else follows.
 * - `tick`: {@link BootOverlap.nextDeadline} has come
 */
export type OverlapInput = 'down' | 'up' | 'taken' | 'failed' | 'granted' | 'tick'

export type OverlapEffect =
  | { readonly type: 'start' }
  | { readonly type: 'end'; readonly reason: string }

export class BootOverlap {
  readonly #waitMs: number
  /** When the early boot ends. It is undefined while there is none. */
  #endsAt: MonotonicMs | undefined
  #isDown = false
  #isGranted = false
  #wastedAt: MonotonicMs = -Infinity
  #pauseMs = 0

  constructor(ttlMs: number) {
    this.#waitMs = WAIT_TTLS * ttlMs
  }

  nextDeadline(): MonotonicMs {
    return this.#endsAt ?? Infinity
  }

  step(input: OverlapInput, now: MonotonicMs): OverlapEffect[] {
    if (this.#isGranted) return []
    switch (input) {
      case 'down':
        return this.#suspect(now)
      case 'up':
        this.#isDown = false
        return this.#waste('its host answers again', now)
      case 'taken':
        // The failure was real, so the next one is no less likely to be.
        this.#isDown = false
        return this.#end('another host has got the lease')
      case 'failed':
        return this.#waste('it has failed', now)
      case 'tick':
        return now < this.nextDeadline() ? [] : this.#waste('the lease has not expired', now)
      case 'granted':
        this.#isGranted = true
        this.#endsAt = undefined
        return []
    }
  }

  #suspect(now: MonotonicMs): OverlapEffect[] {
    const isNew = !this.#isDown
    this.#isDown = true
    if (!isNew || now < this.#wastedAt + this.#pauseMs) return []
    this.#endsAt = now + this.#waitMs
    return [{ type: 'start' }]
  }

  #waste(reason: string, now: MonotonicMs): OverlapEffect[] {
    if (this.#endsAt === undefined) return []
    const isRepeated = now < this.#wastedAt + this.#pauseMs + PAUSE_MS.max
    this.#pauseMs = isRepeated ? Math.min(PAUSE_MS.max, 2 * this.#pauseMs) : PAUSE_MS.min
    this.#wastedAt = now
    return this.#end(reason)
  }

  #end(reason: string): OverlapEffect[] {
    if (this.#endsAt === undefined) return []
    this.#endsAt = undefined
    return [{ type: 'end', reason }]
  }
}
