/**
 * Checks that two machines share one witness instead of having a copy each. A probe writes an
 * increasing stamp beside the records. The other machine learns of it from a note, and must then
 * find it there at once.
 */
import type { UnixMs } from '@mycelium/interface'

/**
 * The number of missed stamps that proves separate copies. One proves nothing, since an older write
 * may land late.
 */
const PROBE_DOUBTS_MAX = 3

/** One machine's probe state. The numbers are stamps, and 0 means none yet. */
export interface ProbeReport {
  /** The stamp of its newest request that the other machine probe. */
  readonly asked: number
  /** The stamp of the other's request for which it last tried a probe. */
  readonly answered: number
  readonly written: number
  /** True if it finds what the other machine writes. */
  readonly isShared: boolean
}

export const NO_PROBES: ProbeReport = { asked: 0, answered: 0, written: 0, isShared: false }

export class WitnessProbes {
  #own = NO_PROBES
  #theirs = NO_PROBES
  #stamp = 0
  #compared = 0
  /** Rises by one for each missed stamp, and falls by one for each found. */
  #doubts = 1

  get own(): ProbeReport {
    return { ...this.#own, isShared: this.#doubts === 0 }
  }

  get theirs(): ProbeReport {
    return this.#theirs
  }

  /**
   * True if the machines have separate copies. It is final, since synced copies sometimes match.
   */
  get isApart(): boolean {
    return this.#doubts >= PROBE_DOUBTS_MAX
  }

  get isAnswered(): boolean {
    return this.#theirs.answered === this.#own.asked
  }

  /** The other machine's stamp that has yet to be checked. */
  get expected(): number | undefined {
    const { written } = this.#theirs
    return written === 0 || written === this.#compared ? undefined : written
  }

  /** Returns a new stamp. It is based on the clock, so that it exceeds those of earlier runs. */
  nextStamp(now: UnixMs): number {
    this.#stamp = Math.max(this.#stamp + 1, now)
    return this.#stamp
  }

  ask(now: UnixMs): void {
    this.#own = { ...this.#own, asked: this.nextStamp(now) }
  }

  /** Takes in the other machine's report, and returns the access that it calls for. */
  told(theirs: ProbeReport): 'probe' | 'poll' | undefined {
    const before = this.#theirs
    this.#theirs = theirs
    if (theirs.asked !== before.asked) return 'probe'
    return theirs.written === before.written ? undefined : 'poll'
  }

  did(what: Partial<Pick<ProbeReport, 'answered' | 'written'>>): void {
    this.#own = { ...this.#own, ...what }
  }

  /**
   * Compares a stamp that was read.
   * @param read - `expected` is the value from before the read began
   */
  compare(read: { readonly expected: number; readonly found: number }, now: UnixMs): void {
    if (this.isApart || read.expected === this.#compared) return
    this.#compared = read.expected
    this.#doubts = Math.max(0, this.#doubts + (read.found < read.expected ? 1 : -1))
    if (this.#doubts > 0 && this.#doubts < PROBE_DOUBTS_MAX) this.ask(now)
  }
}
