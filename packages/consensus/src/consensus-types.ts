import type { AbortOptions, NodeId, Startable, TypedEvents, UnixMs } from '@mycelium/interface'
import type { DecisionCertificate, Vote } from './core/certificate.ts'
import type { Change } from './core/entry.ts'
import type { Evidence } from './core/evidence.ts'
import type { LastState, Lineage, LogGenesis } from './core/lineage.ts'
import type { Seat } from './core/members.ts'
import type { VerifiedResult } from './core/results/asker.ts'
import type { Task } from './core/results/documents.ts'
import type { Signed } from './core/signed.ts'
import type { TrustCause } from './core/trust.ts'
import type { Verifier, VerifierDeps, VerifyOptions } from './verifier-types.ts'
import type { VoteStore } from './vote-store.ts'
import type { Hash } from './wire.ts'

/** The dependencies of a member. `transport` must carry messages of `CONSENSUS_MESSAGE_BYTES`. */
export interface ConsensusDeps extends VerifierDeps {
  /**
   * The store for the vote key, votes and decisions, from `openVoteFolder({ folder })`. It is not
   * closed with the member.
   */
  readonly votes: VoteStore
  /**
   * Decides whether this member approves a change, including its own. It may take days without
   * blocking anything else. `signal` aborts when the answer is no longer needed. It is called again
   * after a restart, and throwing rejects the change with the event `approve:error`.
   *
   * @default rejects every change
   */
  readonly approve?: (
    change: Proposal,
    options: { readonly signal: AbortSignal },
  ) => Promise<boolean>
}

export interface ConsensusInit {
  /** The result of `foundLog`. It is the same for every member and follower, and never changes. */
  readonly genesis: LogGenesis
  /**
   * The base view timeout. A view lasts this x (1 + view / 4), at most 30 s. If it is below three
   * message delays plus the time to check a batch, views are wasted. Each height with a silent
   * leader costs one timeout. Under load, approvals are delayed by up to a twentieth of it.
   *
   * @default 1000
   */
  readonly viewMs?: number
}

/** A proposed change. */
export interface Proposal extends Change {
  /** The hash of all other fields. */
  readonly id: Hash
  readonly proposer: NodeId
  readonly after: bigint
  readonly expiresAt: UnixMs
}

/** A proposal that is not decided yet, with the members' answers so far. */
export interface PendingChange extends Proposal {
  readonly approvedBy: readonly NodeId[]
  readonly rejectedBy: readonly NodeId[]
}

/** A decided change, with its proof. */
export interface Decision extends Proposal {
  /** The height of the decision. A height may have several decisions or none. */
  readonly height: bigint
  readonly decidedAt: UnixMs
  readonly certificate: DecisionCertificate
}

/** A restarted node resumes a proposal by passing the same `after` and `expiresAt`. */
export interface DecideOptions extends AbortOptions {
  /**
   * The height at which the caller read the state that it changes.
   * @default `status.height`
   */
  readonly after?: bigint
  /**
   * When the proposal expires, at most 30 days ahead.
   * @default in 7 days
   */
  readonly expiresAt?: UnixMs
}

export interface DecisionsOptions extends AbortOptions {
  readonly after?: bigint
  readonly until?: bigint
}

export interface FinalOptions extends Omit<VerifyOptions, 'peers' | 'liarsMax'> {
  /**
   * The members that can compute the task, which are asked first.
   * @default the connected members
   */
  readonly peers?: readonly NodeId[]
}

export interface ConsensusStatus {
  readonly log: Hash
  /** The last height that is decided and applied here, or 0 for none. */
  readonly height: bigint
  /** The view of the next height. A value above 1 means that leaders are failing. */
  readonly view: number
  /**
   * This node's role. An `unseated` member has another vote key than the log knows, and needs a
   * `seat` change decided.
   */
  readonly role: 'member' | 'unseated' | 'follower'
  readonly members: readonly NodeId[]
  /** The members' seats (signed vote keys), in the order of `members`. */
  readonly seats: readonly Seat[]
  readonly quorum: number
  /** f, the number of Byzantine members tolerated. 0 means crash faults only. */
  readonly liarsMax: number
}

/** An event in a member's trust history. */
export interface TrustPoint {
  readonly cause: TrustCause
  /** The trust after the event. */
  readonly trust: number
  readonly height: bigint
  readonly at: UnixMs
  /** The certificate of the entry that caused it. There is none for `founder` and `idle`. */
  readonly certificate: DecisionCertificate | undefined
  /** The evidence, if that entry holds any. */
  readonly evidence: Evidence | undefined
}

export interface ConsensusEvents {
  /** This node found evidence, and is submitting it to the log. */
  evidence: Evidence
  /**
   * A height was applied, so members and trust may have changed. It is not emitted for heights that
   * are replayed at startup.
   */
  height: ConsensusStatus
  /**
   * This node has stopped, because its store failed or with `ERR_CONSENSUS_DIVERGED`. Without a
   * listener, this is a process warning.
   */
  error: Error
  /**
   * `approve` threw this error, so this member rejects the change. Without a listener, the first
   * one is a process warning.
   */
  'approve:error': Error
}

/** A member of a BFT replicated log, or a follower, which does everything except vote. */
export interface Consensus
  extends Pick<Verifier, 'verify'>, Startable, TypedEvents<ConsensusEvents> {
  readonly status: ConsensusStatus
  /**
   * Proposes a change, and resolves when it is decided and applied here. An abort does not withdraw
   * it. Rejects with `ERR_CONSENSUS_SUPERSEDED`, `_REJECTED`, `_EXPIRED` or `_BUSY`, and with a
   * `RangeError` for an oversized change or an impossible membership change.
   */
  decide(change: Change, options?: DecideOptions): Promise<Decision>
  /**
   * Yields every decision above the height `after` (default 0) in order, without gaps, until the
   * height `until` or until the member stops. It reads from the store, so a slow reader uses no
   * memory.
   */
  decisions(options?: DecisionsOptions): AsyncIterable<Decision>
  /** Returns the changes that wait for approvals or a height. A follower knows only its own. */
  pending(): PendingChange[]
  /**
   * Verifies a task on 2f+1 members. Third parties can rely on the result, and it counts toward
   * trust soon after.
   */
  verifyFinally(task: Task, options?: FinalOptions): Promise<VerifiedResult>
  /**
   * Submits evidence to the log. Resolves to false if it changes nothing, because it is known, too
   * old, or not against a member. Rejects with `ERR_CONSENSUS_UNPROVEN`.
   */
  report(evidence: Evidence, options?: AbortOptions): Promise<boolean>
  /** Returns a member's trust from 0 to 1000, or `undefined` for a non-member. */
  trustOf(node: NodeId): number | undefined
  /**
   * Returns until when a node gets no work: `Infinity` until a `pardon`, or `undefined` if it is
   * not barred.
   */
  barredUntil(node: NodeId): UnixMs | undefined
  /** Returns the last 1,024 trust events of a current or former member, oldest first. */
  explainTrust(node: NodeId): Promise<TrustPoint[]>
  /**
   * Returns the membership history, with which anyone can verify this log's certificates and
   * evidence.
   */
  lineage(): Lineage
  /** Returns the state to pass to `foundLog` when the quorum is permanently lost. */
  lastState(): LastState
  /** Returns the votes of the quorums that this node saw at a height, for `findEquivocations`. */
  votesAt(height: bigint): Promise<Signed<Vote>[]>
}
