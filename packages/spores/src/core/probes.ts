/**
 * Whether two machines have one place, and not a copy each. A probe writes a growing stamp beside
 * the records. The other machine hears of it by a note, and must find it there at once.
 */
import type { UnixMs } from '@mycelium/interface'
import { PROBE_DOUBTS_MAX } from '../constants.ts'

/** Stamps; 0: none yet. */
export interface ProbeReport {
  /** Of its newest wish that the other probe. */
  readonly asked: number
  /** Of the other's wish after which it has last tried. */
  readonly answered: number
  readonly written: number
  /** It finds what the other writes. */
  readonly isShared: boolean
}

export const NO_PROBES: ProbeReport = { asked: 0, answered: 0, written: 0, isShared: false }

export class Probes {
  #own = NO_PROBES
  #theirs = NO_PROBES
  #stamp = 0
  #compared = 0
  /** One more for each stamp that was missed, one less for each that was found. */
  #doubts = 1

  get own(): ProbeReport {
    return { ...this.#own, isShared: this.#doubts === 0 }
  }

  get theirs(): ProbeReport {
    return this.#theirs
  }

  /** For good: copies that are synchronised are alike now and then. */
  get isApart(): boolean {
    return this.#doubts >= PROBE_DOUBTS_MAX
  }

  get isAnswered(): boolean {
    return this.#theirs.answered === this.#own.asked
  }

  /** A stamp of the other that is still to be looked for. */
  get expected(): number | undefined {
    const { written } = this.#theirs
    return written === 0 || written === this.#compared ? undefined : written
  }

  /** By the clock, so that it is above those of earlier lives. */
  nextStamp(now: UnixMs): number {
    this.#stamp = Math.max(this.#stamp + 1, now)
    return this.#stamp
  }

  ask(now: UnixMs): void {
    this.#own = { ...this.#own, asked: this.nextStamp(now) }
  }

  /** Gives the visit that this calls for. */
  told(theirs: ProbeReport): 'probe' | 'look' | undefined {
    const before = this.#theirs
    this.#theirs = theirs
    if (theirs.asked !== before.asked) return 'probe'
    return theirs.written === before.written ? undefined : 'look'
  }

  did(what: Partial<Pick<ProbeReport, 'answered' | 'written'>>): void {
    this.#own = { ...this.#own, ...what }
  }

  /** @param read - `expected`: as it was before the reading began */
  compare(read: { readonly expected: number; readonly found: number }, now: UnixMs): void {
    if (this.isApart || read.expected === this.#compared) return
    this.#compared = read.expected
    this.#doubts = Math.max(0, this.#doubts + (read.found < read.expected ? 1 : -1))
    if (this.#doubts > 0 && this.#doubts < PROBE_DOUBTS_MAX) this.ask(now)
  }
}
