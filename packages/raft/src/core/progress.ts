import type { LogIndex } from './types.ts'

/** The appends in flight to one follower, by their last index, bounded by count and bytes. */
export class Inflights {
  readonly #countMax: number
  readonly #bytesMax: number
  #sent: { readonly index: LogIndex; readonly bytes: number }[] = []
  #bytes = 0

  constructor(bounds: { readonly countMax: number; readonly bytesMax: number }) {
    this.#countMax = bounds.countMax
    this.#bytesMax = bounds.bytesMax
  }

  get count(): number {
    return this.#sent.length
  }

  get bytes(): number {
    return this.#bytes
  }

  get isFull(): boolean {
    return this.#sent.length >= this.#countMax || this.#bytes >= this.#bytesMax
  }

  add(index: LogIndex, bytes: number): void {
    this.#sent.push({ index, bytes })
    this.#bytes += bytes
  }

  /** Frees the appends up to `index`, which the follower has acknowledged. */
  free(index: LogIndex): void {
    let count = 0
    for (const one of this.#sent) {
      if (one.index > index) break
      this.#bytes -= one.bytes
      count++
    }
    this.#sent.splice(0, count)
  }

  reset(): void {
    this.#sent = []
    this.#bytes = 0
  }
}

/**
 * How the leader replicates to a follower.
 *
 * - `probe`: the match index is unknown, so one append is sent at a time.
 * - `replicate`: appends are pipelined.
 * - `snapshot`: the follower needs compacted entries, so only a snapshot is sent.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/** What a leader knows of the log of one member. */
export class Progress {
  state: ProgressState = 'probe'
  /** The highest index known to be replicated on the member. */
  match: LogIndex = 0
  /** The next index to send. Entries between `match` and this one are in flight. */
  next: LogIndex
  /** The index of the snapshot being sent, in state `snapshot`. */
  pendingSnapshot: LogIndex = 0
  /** True if the member has responded since the last quorum check. */
  isActive = false
  isLearner: boolean
  /** True if appends are paused until the member responds. */
  isPausedBySend = false
  /** The highest round of heartbeats that the member has acknowledged. */
  round = 0
  /** The highest commit index sent to the member. */
  sentCommit: LogIndex = 0
  readonly inflights: Inflights

  constructor(init: {
    readonly next: LogIndex
    readonly isLearner: boolean
    readonly inflights: Inflights
  }) {
    this.next = init.next
    this.isLearner = init.isLearner
    this.inflights = init.inflights
  }

  get isPaused(): boolean {
    return this.state === 'snapshot' || this.isPausedBySend
  }

  #enter(state: ProgressState): void {
    this.state = state
    this.isPausedBySend = false
    this.pendingSnapshot = 0
    this.inflights.reset()
  }

  becomeProbe(): void {
    // The snapshot may have arrived, so probe the entry after it first.
    const next = this.state === 'snapshot' ? this.pendingSnapshot + 1 : 0
    this.#enter('probe')
    this.next = Math.max(this.match + 1, next)
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
  }

  becomeReplicate(): void {
    this.#enter('replicate')
    this.next = this.match + 1
  }

  becomeSnapshot(index: LogIndex): void {
    this.#enter('snapshot')
    this.pendingSnapshot = index
    this.next = index + 1
    this.sentCommit = index
  }

  /** Records that an append with this many entries was sent. */
  sent(entries: number, bytes: number): void {
    if (this.state === 'replicate') {
      if (entries > 0) {
        this.next += entries
        this.inflights.add(this.next - 1, bytes)
      }
      this.isPausedBySend = this.inflights.isFull
    } else if (entries > 0) {
      this.isPausedBySend = true
    }
  }

  /** Returns true if an empty append would raise the member's commit index. */
  canRaiseCommit(commit: LogIndex): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1
  }

  /** Records that the member has all entries up to `index`. Returns false if that was known. */
  acknowledged(index: LogIndex): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.isPausedBySend = false
    return true
  }

  /**
   * Records a rejected append whose previous index was `rejected`. The logs may match at `hint`.
   * Returns false if the rejection is stale.
   */
  refused(rejected: LogIndex, hint: LogIndex): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false
      this.next = this.match + 1
      this.sentCommit = Math.min(this.sentCommit, this.next - 1)
      return true
    }
    if (this.next - 1 !== rejected) return false
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1)
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
    this.isPausedBySend = false
    return true
  }
}
