import type { MonotonicMs } from '@mycelium/interface'
import type { RaftConfig } from './config.ts'
import type { RawNode } from './raw-node.ts'

/**
 * The most time that is caught up after a process pause, in election timeouts. By then a leader has
 * stepped down, a lease has expired and a follower has campaigned, so more changes nothing.
 */
const MISSED_ELECTIONS_MAX = 4
/**
 * A pause of fewer election timeouts than this is not caught up. The others' messages are still
 * unread after it, so a leader would step down, and a follower would campaign, without a reason.
 */
const SHORT_PAUSE_ELECTIONS = 2

/** The `count` of ticks to deliver, and in how many of them the process counts as `awake`. */
interface DueTicks {
  readonly count: number
  readonly awake: number
}

/** Turns the time that has passed into the ticks of a Raft node. */
export class Ticker {
  /** The latest time seen. */
  now: MonotonicMs
  /** The number of ticks due since the start, including skipped ones. */
  ticks = 0
  /** The tick at which a leader's append, snapshot or heartbeat last arrived. */
  #ledAt = 0
  readonly #node: RawNode
  readonly #startMs: MonotonicMs
  readonly #tickMs: MonotonicMs
  readonly #sharesWakeUps: boolean

  constructor(node: RawNode, now: MonotonicMs, init: { tickMs: number; sharesWakeUps: boolean }) {
    this.#node = node
    this.#startMs = this.now = now
    this.#tickMs = init.tickMs
    // Two ticks at once must not look like a pause of the process.
    this.#sharesWakeUps = init.sharesWakeUps === true && ticksToDeliver(2, node.config).awake === 2
  }

  /** True while the next tick needs no timer, because the leader's heartbeat will deliver it. */
  get skipsTimer(): boolean {
    if (!this.#sharesWakeUps || this.#ledAt !== this.ticks) return false
    return this.#node.role === 'follower' && this.#node.leader !== undefined
  }

  get nextAt(): MonotonicMs {
    return this.#startMs + (this.ticks + (this.skipsTimer ? 2 : 1)) * this.#tickMs
  }

  get ticksSinceLeader(): number {
    return this.ticks - this.#ledAt
  }

  heardLeader(): void {
    this.#ledAt = this.ticks
  }

  advanceTo(now: MonotonicMs): DueTicks {
    this.now = Math.max(now, this.now)
    const due = Math.floor((this.now - this.#startMs) / this.#tickMs)
    const elapsed = due - this.ticks
    const { count, awake } = ticksToDeliver(elapsed, this.#node.config)
    // A pause loses ticks, but not the one that a timer could have delivered before it.
    const skipped = count < elapsed && this.skipsTimer ? 1 : 0
    this.ticks = due
    return { count: count + skipped, awake }
  }
}

/** More than `awake` elapsed ticks at once mean that the process was paused. */
function ticksToDeliver(due: number, { electionTicks, reads }: RaftConfig): DueTicks {
  const awake = Math.min(due, Math.ceil(electionTicks / 3))
  // Lease reads rely on every tick.
  const isShort = reads !== 'lease' && due < SHORT_PAUSE_ELECTIONS * electionTicks
  return { count: isShort ? awake : Math.min(due, MISSED_ELECTIONS_MAX * electionTicks), awake }
}
