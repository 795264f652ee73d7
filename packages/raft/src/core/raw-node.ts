import type { Random } from '@mycelium/interface'
import { InvariantError } from '../errors.ts'
import { CONTEXT_BYTES_MAX } from '../wire.ts'
import { type RaftConfig, type RaftInit, resolveRaftInit } from './config.ts'
import {
  committedGivenOut,
  leaveJointIfDue,
  peerUnreachable,
  snapshotSent,
  switchTo,
} from './leader.ts'
import { changed, type Config, configOf, membershipOf } from './membership.ts'
import type { ProgressState } from './progress.ts'
import { Raft } from './raft.ts'
import { bytesOf } from './storage.ts'
import type {
  Entry,
  EntryId,
  HardState,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  Proposal,
  RaftId,
  Ready,
  Role,
  Snapshot,
  SoftState,
  Term,
} from './types.ts'

/** A leader's view of one member. */
export interface MemberProgress {
  readonly state: ProgressState
  readonly match: LogIndex
  readonly next: LogIndex
  /** The number of appends in flight to the member. */
  readonly inflightCount: number
  /** The bytes of entries in those appends. */
  readonly inflightBytes: number
  /** The index of the snapshot being sent, in state `snapshot`. */
  readonly pendingSnapshot?: LogIndex
  readonly isActive: boolean
  readonly isLearner: boolean
  readonly isPaused: boolean
}

/** A member's current Raft state, for monitoring. */
export interface RaftStatus extends SoftState, HardState {
  readonly id: RaftId
  readonly applied: LogIndex
  readonly lastIndex: LogIndex
  readonly membership: Membership
  readonly transferee?: RaftId
  /** Set while the member's disk has completed no write for two election timeouts. */
  readonly isDiskHung?: true
  /** The replication progress of each member. It is empty unless this is the leader. */
  readonly progress: ReadonlyMap<RaftId, MemberProgress>
}

/** The part of a {@link Ready} that is not durable yet. */
interface Persisting {
  readonly number: number
  readonly term: Term
  /** The last unstable entry when the `Ready` was created. */
  readonly last: EntryId | undefined
  readonly snapshot: Snapshot | undefined
  /** The messages addressed to this node itself. */
  readonly own: readonly Message[]
}

/**
 * One member of a Raft group, without I/O. The caller feeds it messages, proposals and ticks, and
 * executes each {@link Ready} that it produces.
 *
 * ```text
 * tick | step | propose ... -> ready -> persist, send, apply -> advance (or persisted, applied)
 * ```
 *
 * It is not reentrant. It neither owns nor modifies its arguments.
 */
export class RawNode {
  readonly #raft: Raft
  #number = 0
  #softState: SoftState
  #hardState: HardState
  /**
   * The configuration at the applied index. It differs from the one in use while a newer snapshot
   * has arrived but is not durable yet.
   */
  #membership: Config
  /** The configuration in use as `status` shows it, which is called many times a second. */
  #shown: { readonly of: Config; readonly membership: Membership } | undefined
  readonly #persisting: Persisting[] = []
  readonly #applying: { readonly index: LogIndex; readonly bytes: number }[] = []
  /** The `Ready` that awaits `advance`, without `isAsync`. */
  #current: Ready | undefined

  /** @throws {RangeError} if a value of `init` is out of range */
  constructor(id: RaftId, deps: { readonly random: Random }, init: RaftInit) {
    this.#raft = new Raft(id, resolveRaftInit(init), deps.random)
    this.#membership = this.#raft.membership
    this.#softState = this.#raft.softState
    this.#hardState = this.#raft.hardState
  }

  get id(): RaftId {
    return this.#raft.id
  }

  /** The settings, with defaults filled in. */
  get config(): Readonly<RaftConfig> {
    return this.#raft.config
  }

  /** Returns true once each time this member has yielded to another candidate. */
  takeGivenWay(): boolean {
    const { hasYielded } = this.#raft
    this.#raft.hasYielded = false
    return hasYielded
  }

  get role(): Role {
    return this.#raft.role
  }

  get leader(): RaftId | undefined {
    return this.#raft.leader
  }

  get term(): Term {
    return this.#raft.term
  }

  get lastIndex(): LogIndex {
    return this.#raft.log.lastIndex
  }

  /** The last index reported by `applied` or `advance`. */
  get appliedIndex(): LogIndex {
    return this.#raft.log.applied
  }

  /** The commit index. Like the getters above, it is cheaper than {@link status}. */
  get commit(): LogIndex {
    return this.#raft.log.committed
  }

  /** Advances the logical clock by one tick. */
  tick(): void {
    this.#raft.tick()
  }

  /** Handles a message from another member. Unexpected messages are ignored. */
  step(message: Message): void {
    this.#raft.step(message)
  }

  /**
   * Campaigns now, as if the election timeout had expired. With `reads: 'lease'` this does nothing
   * if a leader was heard recently, because that leader's lease relies on this member.
   */
  campaign(): void {
    if (this.#raft.config.reads === 'lease' && this.#raft.hearsLeader) return
    this.#raft.campaign(this.#raft.config.preVote ? 'pre-election' : 'election')
  }

  /**
   * Proposes one entry. It may still be lost until it is returned as committed.
   *
   * @throws {ProposalDroppedError} `ERR_RAFT_PROPOSAL_DROPPED` if it was not added to any log
   */
  propose(data: Uint8Array): void {
    this.#raft.propose([{ kind: 'normal', data }])
  }

  /** Proposes several consecutive entries, all or none. See {@link propose}. */
  proposeAll(proposals: readonly Proposal[]): void {
    if (proposals.length === 0) throw new RangeError('proposals must hold at least one, got 0')
    this.#raft.propose(proposals)
  }

  /**
   * Proposes a membership change.
   *
   * @throws {ProposalDroppedError} `ERR_RAFT_PROPOSAL_DROPPED` if it was not added to any log
   * @throws {MembershipChangeError} on the leader, if the change is not valid now
   */
  proposeChange(change: MembershipChange): void {
    this.#raft.propose([{ kind: 'change', change }])
  }

  /**
   * Puts a committed membership change into effect. Call it when the entry is applied. A change
   * superseded by a snapshot is ignored. To skip a change that has become invalid, all members must
   * leave out this call.
   *
   * @returns the membership at this entry, to be stored with a snapshot
   * @throws {MembershipChangeError} if the change is invalid
   */
  applyChange({ index, change }: EntryId & { readonly change: MembershipChange }): Membership {
    const { log } = this.#raft
    if (index > log.applied) {
      this.#membership = changed(this.#membership, change)
      const isOvertaken = log.unstable.snapshot !== undefined
      if (!isOvertaken) switchTo(this.#raft, this.#membership)
    }
    return membershipOf(this.#membership)
  }

  /**
   * Requests a linearizable read. Its {@link ReadState} arrives in a `Ready`, or is lost, in which
   * case the caller must retry.
   * @param context - returned with the result; at most {@link CONTEXT_BYTES_MAX} bytes
   */
  readIndex(context: Uint8Array): void {
    if (context.byteLength > CONTEXT_BYTES_MAX) {
      throw new RangeError(
        `context must have ${CONTEXT_BYTES_MAX} bytes at most, got ${context.byteLength}`,
      )
    }
    this.#raft.readIndex(context)
  }

  transferLeadership(to: RaftId): void {
    this.#raft.transferLeadership(to)
  }

  forgetLeader(): void {
    this.#raft.forgetLeader()
  }

  reportUnreachable(id: RaftId): void {
    peerUnreachable(this.#raft, id)
  }

  /** Reports the state of this member's disk. While that hangs, the member does not campaign. */
  reportDisk(state: 'hung' | 'working'): void {
    this.#raft.isDiskHung = state === 'hung'
  }

  reportSnapshot(id: RaftId, result: 'received' | 'lost'): void {
    snapshotSent(this.#raft, id, result === 'received')
  }

  // ---- ready

  /**
   * A leader's log was durable before it asked for votes, and it only appends. So its unstable
   * entries never replace stored ones, and a snapshot of what is applied matches the stored log.
   */
  get #appliesUnstable(): boolean {
    const { isAsync, leaderAppliesUnstable } = this.#raft.config
    return !isAsync || (leaderAppliesUnstable && this.#raft.isLeader())
  }

  get hasReady(): boolean {
    const { log, messages, afterPersist, readStates, config } = this.#raft
    if (!config.isAsync && this.#current !== undefined) return false
    return (
      messages.length > 0 ||
      afterPersist.length > 0 ||
      readStates.length > 0 ||
      log.unstable.hasNext ||
      log.hasNextCommitted(this.#appliesUnstable) ||
      !isSameSoft(this.#softState, this.#raft.softState) ||
      !isSameHard(this.#hardState, this.#raft.hardState)
    )
  }

  /**
   * Returns the pending work and marks it as in progress.
   *
   * @throws {InvariantError} without `isAsync`, if the previous `Ready` was not advanced
   */
  ready(): Ready {
    const raft = this.#raft
    if (!raft.config.isAsync && this.#current !== undefined) {
      throw new InvariantError('advance must follow ready')
    }
    const ready = this.#gather()
    raft.messages = []
    raft.afterPersist = []
    raft.readStates = []
    this.#softState = raft.softState
    this.#hardState = raft.hardState
    raft.log.unstable.accept()
    raft.log.given(ready.committed)
    committedGivenOut(raft, ready.committed)
    const bytes = ready.committed.reduce((sum, entry) => sum + bytesOf(entry), 0)
    const lastCommitted = ready.committed.at(-1)
    if (lastCommitted !== undefined) this.#applying.push({ index: lastCommitted.index, bytes })
    if (!raft.config.isAsync) this.#current = ready
    return ready
  }

  #gather(): Ready {
    const raft = this.#raft
    const { unstable } = raft.log
    const { softState, hardState } = raft
    const isHardNew = !isSameHard(this.#hardState, hardState)
    const entries = unstable.nextEntries
    const snapshot = unstable.nextSnapshot
    const number = ++this.#number
    const isOwn = ({ to }: Message): boolean => to === raft.id
    const last = lastOf(unstable.entries)
    const own = raft.afterPersist.filter(isOwn)
    // While a disk hangs, each heartbeat makes a `Ready` that adds nothing to the one before.
    const isNew = entries.length > 0 || snapshot !== undefined || own.length > 0
    if (isNew || this.#persisting.at(-1)?.term !== raft.term) {
      this.#persisting.push({ number, term: raft.term, last, snapshot, own })
    }
    return {
      number,
      ...(!isSameSoft(this.#softState, softState) && { softState }),
      ...(isHardNew && { hardState }),
      entries,
      ...(snapshot && { snapshot }),
      committed: raft.log.nextCommitted(this.#appliesUnstable),
      messages: raft.messages,
      afterPersist: raft.afterPersist.filter((message) => !isOwn(message)),
      readStates: raft.readStates,
      mustSync:
        entries.length > 0 ||
        snapshot !== undefined ||
        this.#hardState.term !== hardState.term ||
        this.#hardState.vote !== hardState.vote,
    }
  }

  /** Reports that every `Ready` up to `number` is durable. Calls must be in order. */
  persisted(number: number): void {
    const { log } = this.#raft
    while (this.#persisting[0] !== undefined && this.#persisting[0].number <= number) {
      const done = this.#persisting.shift()
      if (done === undefined) break
      // Ignore a write from an older term: its entries may since have been replaced, even by
      // identical ones that are not durable yet. The `Ready` of the new term covers them.
      if (done.last !== undefined && done.term === this.#raft.term) log.unstable.stableTo(done.last)
      if (done.snapshot !== undefined) {
        const { id, membership } = done.snapshot
        log.unstable.snapshotStableTo(id.index)
        if (id.index > log.applied) {
          log.appliedTo(id.index, 0)
          this.#membership = configOf(membership)
        }
      }
      for (const message of done.own) this.#raft.step(message)
    }
  }

  /** Reports that the committed entries up to `index` are applied. Calls must be in order. */
  applied(index: LogIndex): void {
    const { log } = this.#raft
    let bytes = 0
    while (this.#applying[0] !== undefined && this.#applying[0].index <= index) {
      bytes += this.#applying.shift()?.bytes ?? 0
    }
    if (index > log.applied || bytes > 0) log.appliedTo(Math.max(index, log.applied), bytes)
    leaveJointIfDue(this.#raft)
  }

  /** Reports that the last `Ready` is fully processed. Use it without `isAsync`. */
  advance(): void {
    const ready = this.#current
    if (ready === undefined) throw new InvariantError('ready must come before advance')
    this.#current = undefined
    this.persisted(ready.number)
    const last = lastOf(ready.committed)
    if (last !== undefined) this.applied(last.index)
  }

  status(): RaftStatus {
    const raft = this.#raft
    const { transferee } = raft
    if (this.#shown?.of !== raft.membership)
      this.#shown = { of: raft.membership, membership: membershipOf(raft.membership) }
    const progress = new Map<RaftId, MemberProgress>()
    if (raft.isLeader()) {
      for (const [id, one] of raft.progress) {
        const { state, match, next, isActive, isLearner, isPaused, inflights } = one
        progress.set(id, {
          state,
          match,
          next,
          inflightCount: inflights.count,
          inflightBytes: inflights.bytes,
          ...(state === 'snapshot' && { pendingSnapshot: one.pendingSnapshot }),
          isActive,
          isLearner,
          isPaused,
        })
      }
    }
    return {
      id: raft.id,
      ...raft.softState,
      ...raft.hardState,
      applied: raft.log.applied,
      lastIndex: raft.log.lastIndex,
      membership: this.#shown.membership,
      ...(transferee !== undefined && { transferee }),
      ...(raft.isDiskHung && { isDiskHung: true }),
      progress,
    }
  }
}

function lastOf(entries: readonly Entry[]): EntryId | undefined {
  const last = entries.at(-1)
  return last && { term: last.term, index: last.index }
}

function isSameSoft(one: SoftState, other: SoftState): boolean {
  return one.role === other.role && one.leader === other.leader
}

function isSameHard(one: HardState, other: HardState): boolean {
  return one.term === other.term && one.vote === other.vote && one.commit === other.commit
}
