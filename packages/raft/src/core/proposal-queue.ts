import { InvariantError, MembershipChangeError, ProposalDroppedError } from '../errors.ts'
import type { ProposalOutcome } from './driver-ports.ts'
import type { RawNode } from './raw-node.ts'
import { bytesOf } from './storage.ts'
import type { Entry, LogIndex, Proposal, Term } from './types.ts'

export type Settle<Result> = (outcome: ProposalOutcome<Result>) => void

interface Gathered<Result> {
  readonly proposal: Proposal
  readonly settle: Settle<Result>
}

/**
 * Tracks this member's proposals. They are batched so that one turn produces one append, and then
 * stay pending until they are applied or leadership is lost. Each is settled exactly once.
 */
export class ProposalQueue<Result> {
  readonly #node: RawNode
  readonly #countMax: number
  #gathered: Gathered<Result>[] = []
  #gatheredBytes = 0
  /** The proposals appended to the log in {@link #term}, by ascending index. */
  #pending: { readonly index: LogIndex; readonly settle: Settle<Result> }[] = []
  /** The position of the first unsettled proposal in `#pending`. */
  #head = 0
  #term: Term = 0

  constructor(node: RawNode, countMax: number) {
    this.#node = node
    this.#countMax = countMax
  }

  /** The number of unsettled proposals. */
  get count(): number {
    return this.#gathered.length + this.#pending.length - this.#head
  }

  add(proposal: Proposal, settle: Settle<Result>): void {
    const own = proposal.kind === 'normal' ? proposal.data.byteLength : bytesOf(proposal)
    const bytes = this.#gatheredBytes + own
    const isTooMuch = this.#gathered.length > 0 && bytes > this.#node.config.uncommittedBytesMax
    if (isTooMuch || this.count >= this.#countMax) {
      return settle({ kind: 'dropped', error: new ProposalDroppedError('log-full') })
    }
    this.#gathered.push({ proposal, settle })
    this.#gatheredBytes = bytes
  }

  /** Passes the batched proposals to the Raft node. */
  submitBatch(): void {
    if (this.#gathered.length === 0) return
    const gathered = this.#gathered
    this.#gathered = []
    this.#gatheredBytes = 0
    // Membership changes are proposed alone, so that an invalid one does not fail the batch.
    let from = 0
    for (const [at, { proposal }] of gathered.entries()) {
      if (proposal.kind === 'normal') continue
      this.#propose(gathered.slice(from, at))
      this.#propose([gathered[at] as Gathered<Result>])
      from = at + 1
    }
    this.#propose(from === 0 ? gathered : gathered.slice(from))
  }

  #propose(batch: readonly Gathered<Result>[]): void {
    if (batch.length === 0) return
    const node = this.#node
    try {
      node.proposeAll(batch.map(({ proposal }) => proposal))
    } catch (error) {
      const isDropped = error instanceof ProposalDroppedError
      if (!isDropped && !(error instanceof MembershipChangeError)) throw error
      if (isDropped && error.reason === 'log-full' && batch.length > 1) {
        // The batch is too large, but part of it may still fit.
        const middle = batch.length >> 1
        this.#propose(batch.slice(0, middle))
        return this.#propose(batch.slice(middle))
      }
      for (const { settle } of batch) settle({ kind: 'dropped', error })
      return
    }
    if (node.role !== 'leader') {
      for (const { settle } of batch) settle({ kind: 'forwarded' })
      return
    }
    if (this.#term !== node.term) {
      this.lost()
      this.#term = node.term
    }
    const first = node.lastIndex - batch.length + 1
    for (const [at, { settle }] of batch.entries()) {
      this.#pending.push({ index: first + at, settle })
    }
  }

  /**
   * Settles the proposal of an applied entry.
   * @param error - why a membership change was skipped
   */
  applied(entry: Entry, result: Result | undefined, error?: MembershipChangeError): void {
    const one = this.#pending[this.#head]
    if (one?.index !== entry.index) return
    // A leader never replaces its own entries, and forgets its proposals when it steps down.
    if (entry.term !== this.#term) throw new InvariantError(`entry ${entry.index} was replaced`)
    this.#head++
    if (2 * this.#head > this.#pending.length) {
      this.#pending = this.#pending.slice(this.#head)
      this.#head = 0
    }
    const { term, index } = entry
    if (error !== undefined) one.settle({ kind: 'dropped', error })
    else one.settle({ kind: 'applied', id: { term, index }, result })
  }

  /** Settles the pending proposals as `unknown`, after this member has lost leadership. */
  lost(): void {
    const lost = this.#pending.slice(this.#head)
    this.#pending = []
    this.#head = 0
    for (const { settle } of lost) settle({ kind: 'unknown' })
  }

  /** Settles all proposals. None may be added afterwards. */
  end(): void {
    this.lost()
    const gathered = this.#gathered
    this.#gathered = []
    for (const { settle } of gathered) {
      settle({ kind: 'dropped', error: new ProposalDroppedError('not-running') })
    }
  }
}
