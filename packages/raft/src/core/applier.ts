import { InvariantError, MembershipChangeError } from '../errors.ts'
import type { DriverDeps } from './driver-ports.ts'
import type { ProposalQueue } from './proposal-queue.ts'
import type { Snapshots } from './snapshots.ts'
import type { Entry, EntryId, Membership, Snapshot } from './types.ts'

export interface ApplierDeps<Result> extends Omit<DriverDeps<Result>, 'random'> {
  readonly snapshots: Snapshots
  readonly proposals: ProposalQueue<Result>
  writeCommit(): void
}

/** Passes committed entries and the leader's snapshots to the state machine, in log order. */
export class Applier<Result> {
  /** The last entry applied to the state machine. */
  applied: EntryId
  /** The membership in effect at {@link applied}. */
  membership: Membership
  readonly #deps: ApplierDeps<Result>
  readonly #countMax: number
  /** The batches of committed entries to apply, oldest first, and the position in the first. */
  readonly #committed: (readonly Entry[])[] = []
  #committedAt = 0

  /** Restores the state machine from the snapshot in `storage`. */
  constructor(deps: ApplierDeps<Result>, countMax: number) {
    const { storage, machine } = deps
    this.#deps = deps
    this.#countMax = countMax
    const snapshot = storage.snapshot()
    this.applied = snapshot?.id ?? { term: 0, index: 0 }
    this.membership = storage.membership
    if (snapshot !== undefined) machine.restore(snapshot.data, snapshot.id)
    storage.releaseData()
  }

  get hasWork(): boolean {
    return this.#committed.length > 0
  }

  add(committed: readonly Entry[]): void {
    if (committed.length > 0) this.#committed.push(committed)
  }

  /** Replaces the state with the leader's snapshot, which has become durable. */
  restore({ id, membership, data }: Snapshot): void {
    const { machine, storage, snapshots, ports } = this.#deps
    machine.restore(data, id)
    storage.releaseData()
    this.applied = id
    snapshots.resetCounts(data.byteLength)
    ports.restored(id)
    this.#setMembership(membership)
  }

  /** Applies up to `countMax` entries, or all of them without `isAsync`. */
  applyBatch(): void {
    const { node } = this.#deps
    const { isAsync } = node.config
    for (let count = isAsync ? this.#countMax : Infinity; count > 0; count--) {
      const entry = this.#committed[0]?.[this.#committedAt]
      if (entry === undefined) break
      this.#applyOne(entry)
      this.#committedAt++
      if (this.#committedAt < (this.#committed[0]?.length ?? 0)) continue
      this.#committed.shift()
      this.#committedAt = 0
      // Entries superseded by a snapshot are reported too, to release their byte budget.
      if (isAsync) node.applied(entry.index)
      else node.advance()
    }
    if (isAsync) node.applied(this.applied.index)
  }

  #applyOne(entry: Entry): void {
    const { index } = entry
    if (index <= this.applied.index) return // A snapshot already includes it.
    if (index !== this.applied.index + 1) throw new InvariantError(`${index} is out of order`)
    if (entry.kind === 'change') return this.#applyChange(entry)
    const result = entry.data.byteLength > 0 ? this.#deps.machine.apply(entry) : undefined
    this.#report(entry, result)
    this.#deps.proposals.applied(entry, result)
  }

  /** Applies a membership change. All members skip a change that has become invalid. */
  #applyChange(entry: Entry & { readonly kind: 'change' }): void {
    let refusal: MembershipChangeError | undefined
    let membership: Membership | undefined
    try {
      membership = this.#deps.node.applyChange(entry)
    } catch (error) {
      if (!(error instanceof MembershipChangeError)) throw error
      refusal = error
    }
    this.#report(entry, undefined)
    if (membership !== undefined) this.#setMembership(membership)
    // Otherwise a restart would use the previous voters, which may be gone for good.
    this.#deps.writeCommit()
    this.#deps.proposals.applied(entry, undefined, refusal)
  }

  #report(entry: Entry, result: Result | undefined): void {
    this.applied = { term: entry.term, index: entry.index }
    this.#deps.snapshots.count(entry)
    this.#deps.ports.applied(entry, result)
  }

  #setMembership(membership: Membership): void {
    this.membership = membership
    this.#deps.ports.membershipChanged(membership, this.applied.index)
  }
}
