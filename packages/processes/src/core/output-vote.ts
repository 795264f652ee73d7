import type { NodeId } from '@mycelium/interface'
import { QUORUM, WINDOW_BYTES } from '../constants.ts'
import type { OutputChunk } from './messages.ts'
import { OffsetBuffer } from './offset-buffer.ts'

/** The agreed output that is kept for the comparison with a slower replica. */
const HISTORY_BYTES = WINDOW_BYTES / 4

/** What one replica has sent beyond the agreed output. */
interface Ballot {
  pending: OffsetBuffer
  isEnded: boolean
  isWrong: boolean
}

export interface VoteResult {
  /** The bytes on which two replicas have newly agreed. */
  readonly agreed: Uint8Array
  /** The replicas that have newly contradicted the agreed output. */
  readonly outvoted: readonly NodeId[]
}

/** Releases each byte of a stream once, when two replicas have sent the same. */
export class OutputVote {
  readonly #agreed: OffsetBuffer
  readonly #ballots = new Map<NodeId, Ballot>()
  #isEnded = false

  constructor(start: number) {
    this.#agreed = new OffsetBuffer(start)
  }

  /** The length of the agreed output. */
  get offset(): number {
    return this.#agreed.end
  }

  /** True once two replicas have ended the stream at {@link offset}. */
  get isEnded(): boolean {
    return this.#isEnded
  }

  /** Returns the offset from which a replica should send. */
  wantedFrom(node: NodeId): number {
    return Math.max(this.#ballots.get(node)?.pending.end ?? 0, this.#agreed.start)
  }

  /** Withdraws a replica's votes, because it has restarted or left. */
  forget(node: NodeId): void {
    this.#ballots.delete(node)
  }

  /** Counts a chunk. One that follows a gap or exceeds the window is ignored. */
  add(node: NodeId, chunk: OutputChunk): VoteResult {
    const before = this.offset
    const ballot = this.#ballotOf(node)
    const outvoted: NodeId[] = []
    if (!ballot.isWrong && this.#extend(ballot, chunk)) {
      this.#compare(outvoted)
      this.#agree(ballot)
      this.#compare(outvoted)
    }
    const agreed = this.#agreed.view(before)
    this.#agreed.dropBefore(this.offset - HISTORY_BYTES)
    return { agreed, outvoted }
  }

  #ballotOf(node: NodeId): Ballot {
    const ballot = this.#ballots.get(node) ?? {
      pending: new OffsetBuffer(),
      isEnded: false,
      isWrong: false,
    }
    this.#ballots.set(node, ballot)
    return ballot
  }

  #extend(ballot: Ballot, { offset, bytes, isEnded }: OutputChunk): boolean {
    const end = offset + bytes.length
    if (end < ballot.pending.end || end > this.offset + WINDOW_BYTES) return false
    if (offset > ballot.pending.end) {
      if (offset > this.offset) return false
      ballot.pending = new OffsetBuffer(offset)
    }
    ballot.pending.append(bytes.subarray(ballot.pending.end - offset))
    ballot.isEnded ||= isEnded
    return true
  }

  /** Extends the agreed output by the longest prefix that the ballot shares with another. */
  #agree(ballot: Ballot): void {
    if (ballot.isWrong || this.#isEnded) return
    const valid = [...this.#ballots.values()].filter(({ isWrong }) => !isWrong)
    const own = ballot.pending.view(this.offset)
    const shared = valid.map((other) =>
      other === ballot ? 0 : commonLength(own, other.pending.view(this.offset)),
    )
    const length = Math.max(...shared)
    const enders = valid.filter(
      (one, index) =>
        one.isEnded &&
        one.pending.end === this.offset + length &&
        (one === ballot || shared[index] === length),
    )
    this.#agreed.append(own.subarray(0, length))
    this.#isEnded = enders.length >= QUORUM
  }

  /** Checks all ballots against the agreed output, and drops what it covers. */
  #compare(outvoted: NodeId[]): void {
    for (const [node, ballot] of this.#ballots) {
      if (ballot.isWrong) continue
      const { pending } = ballot
      const own = pending.view(this.#agreed.start, this.offset)
      ballot.isWrong =
        commonLength(own, this.#agreed.view(pending.start)) < own.length ||
        (ballot.isEnded && pending.end < this.offset) ||
        (this.#isEnded && pending.end > this.offset)
      if (ballot.isWrong) outvoted.push(node)
      pending.dropBefore(this.offset)
    }
  }
}

function commonLength(one: Uint8Array, other: Uint8Array): number {
  const most = Math.min(one.length, other.length)
  let length = 0
  while (length < most && one[length] === other[length]) length++
  return length
}

/** Returns the largest value that two replicas have reached, or 0 if fewer have reported one. */
export function reachedByQuorum(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[QUORUM - 1] ?? 0
}
