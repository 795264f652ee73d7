/** The leader's bookkeeping for ReadIndex and lease reads. */
import type { LogIndex, RaftId } from './types.ts'

export interface PendingRead {
  /** The requester's opaque value, returned with the response. */
  readonly context: Uint8Array
  /** The commit index when the read arrived. */
  readonly index: LogIndex
  /** The requesting member. */
  readonly from: RaftId
  /** The first round of heartbeats sent after the read arrived. */
  readonly round: number
}

/**
 * The reads that wait for a majority to acknowledge a heartbeat sent after them. Until then there
 * may be a newer leader (section 6.4). A round also confirms the reads of earlier rounds.
 */
export class ReadQueue {
  #pending: PendingRead[] = []

  /** Queues a read. Rounds must not decrease. */
  add(read: PendingRead): void {
    this.#pending.push(read)
  }

  /** Removes and returns the reads that `round` confirms. */
  take(round: number): readonly PendingRead[] {
    const first = this.#pending.findIndex((read) => read.round > round)
    return this.#pending.splice(0, first < 0 ? this.#pending.length : first)
  }

  get count(): number {
    return this.#pending.length
  }
}

/**
 * Numbers the heartbeat rounds of one term and records when each started. A follower that
 * acknowledges a round votes for nobody else for a while, which gives a lease (section 6.4.1).
 */
export class Rounds {
  /** The latest round, or 0 if there is none yet. */
  last = 0
  /** The ticks after which a round's start time is forgotten. */
  readonly #ticksMax: number
  /** The first round of each tick, ascending. */
  #begun: { readonly round: number; readonly tick: number }[] = []

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax
  }

  begin(tick: number): number {
    this.last++
    const kept = this.#begun.filter((one) => one.tick >= tick - this.#ticksMax)
    if (kept.at(-1)?.tick !== tick) kept.push({ round: this.last, tick })
    this.#begun = kept
    return this.last
  }

  /** Returns the tick at which `round` started, or `undefined` if it is too old or unknown. */
  tickOf(round: number): number | undefined {
    return this.#begun.findLast((one) => one.round <= round)?.tick
  }
}
