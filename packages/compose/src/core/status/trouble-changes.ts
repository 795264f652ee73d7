/** Turns the beginning and the end of a project's troubles into events of the history. */
import type { Trouble } from './troubles.ts'

/** A change counts once it has lasted this long, so that a replaced container makes no event. */
const CHANGE_MS_MIN = 6_000

export interface TroubleChange {
  readonly hasBegun: boolean
  readonly message: string
}

export class TroubleChanges {
  /** The message of each kind that has begun and not ended. */
  readonly #open = new Map<Trouble['kind'], string>()
  /** Since when each kind has differed from that. */
  #since = new Map<Trouble['kind'], number>()

  /** @param now - the time of a monotonic clock, in ms */
  step(troubles: readonly Trouble[], now: number): TroubleChange[] {
    const present = new Map<Trouble['kind'], string>()
    for (const { kind, state, message } of troubles)
      if (state !== 'starting')
        present.set(kind, [present.get(kind) ?? [], message].flat().join('; '))
    // A disk that has become full has not stopped being nearly full.
    const filling = present.has('disk-full') ? this.#open.get('disk-filling') : undefined
    if (filling !== undefined) present.set('disk-filling', filling)
    const differing = [...this.#open, ...present].filter(
      ([kind]) => this.#open.has(kind) !== present.has(kind),
    )
    this.#since = new Map(differing.map(([kind]) => [kind, this.#since.get(kind) ?? now]))
    const due = differing.filter(([kind]) => now - (this.#since.get(kind) ?? now) >= CHANGE_MS_MIN)
    return due.map(([kind, message]) => {
      this.#since.delete(kind)
      const hasBegun = !this.#open.delete(kind)
      if (hasBegun) this.#open.set(kind, message)
      return { hasBegun, message }
    })
  }
}
