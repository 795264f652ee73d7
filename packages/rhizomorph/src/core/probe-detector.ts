/**
 * Decides whether another machine is down, without I/O.
 *
 * A busy process is often silent for a fraction of a second, but its kernel is not. So silence only
 * starts probes, which the kernel answers by itself. The machine is down when several in a row go
 * unanswered. Probes are counted instead of time, so a pause of this process raises no alarm.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { ProbeLosses } from './probe-losses.ts'

/** The interval between the probes of one round. */
export const PROBE_MS = 40
/** The interval of probes while the machine is down, or has never answered one. */
const RETRY_MS = 250
/** The longest time without a probe, so that the round trip stays known. */
const MEASURE_MS = 10_000
/** The round trips that the last probe of a round is given. */
const ROUND_TRIPS = 4
const SAMPLES = 4
/** Each probe that was lost on the way to a live machine makes rounds longer by so many. */
const PROBES_PER_LOSS = 2

export interface ProbeDetectorInit {
  /** The silence after which probes begin. It should exceed the peer's keep-alive interval. */
  readonly quietMs: number
  /** The number of unanswered probes that mean that the machine is down, on a path without loss. */
  readonly probes: number
  /**
   * What earlier watches of the same process have learned of the path. This watch adds to it.
   * @default nothing
   */
  readonly losses?: ProbeLosses
}

export class ProbeDetector {
  readonly #init: ProbeDetectorInit
  readonly #losses: ProbeLosses
  #aliveAt: MonotonicMs = -Infinity
  #probedAt: MonotonicMs = -Infinity
  /** The send times of the probes since the last sign of life, until the machine is down. */
  #round: MonotonicMs[] = []
  /** The latest round trips. Without any, a firewall may be dropping the probes. */
  #roundTripsMs: number[] = []
  #isDown = false
  /** True while something else hears the machine, so that the peer's silence starts no probes. */
  isHeardElsewhere = false

  constructor(init: ProbeDetectorInit) {
    this.#init = init
    this.#losses = init.losses ?? new ProbeLosses()
  }

  get isDown(): boolean {
    return this.#isDown
  }

  /** True while the machine counts as up, and no round of probes is under way. */
  get isAtRest(): boolean {
    return this.#isJudging && this.#round.length === 0
  }

  /** Reports that a message of the peer arrived at that time. Repeating a report is harmless. */
  heard(at: MonotonicMs): void {
    if (at <= this.#aliveAt) return
    this.#aliveAt = at
    this.#losses.heard(at)
    this.#round = []
    this.#isDown = false
  }

  /** Reports the answer to the probe that was sent at `sentAt`. */
  answered(sentAt: MonotonicMs, now: MonotonicMs): void {
    this.#losses.lost(this.#round.indexOf(sentAt), now)
    this.#roundTripsMs = [...this.#roundTripsMs, now - sentAt].slice(-SAMPLES)
    this.heard(now)
  }

  /** Returns when `tick` is due next. */
  nextDeadline(): MonotonicMs {
    if (!this.#isJudging) return this.#probedAt + RETRY_MS
    if (this.#round.length === 0) {
      const quietAt = this.isHeardElsewhere ? Infinity : this.#aliveAt + this.#init.quietMs
      return Math.min(quietAt, this.#probedAt + MEASURE_MS)
    }
    const lastWaitMs = this.#isRoundOver ? ROUND_TRIPS * Math.min(...this.#roundTripsMs) : 0
    return this.#probedAt + PROBE_MS + lastWaitMs
  }

  /**
   * Advances time. Report everything that has arrived first.
   * @returns true if a probe must be sent now
   */
  tick(now: MonotonicMs): boolean {
    if (now < this.nextDeadline()) return false
    if (this.#isRoundOver) {
      this.#isDown = true
      this.#losses.foundDown(now)
      this.#round = []
      return false
    }
    if (this.#isJudging) this.#round.push(now)
    this.#probedAt = now
    return true
  }

  get #isJudging(): boolean {
    return !this.#isDown && this.#roundTripsMs.length > 0
  }

  get #isRoundOver(): boolean {
    const extra = PROBES_PER_LOSS * this.#losses.countAt(this.#probedAt)
    return this.#round.length >= this.#init.probes + extra
  }
}
