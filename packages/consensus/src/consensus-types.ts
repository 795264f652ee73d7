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

/** `transport` must carry messages of `CONSENSUS_MESSAGE_BYTES`. */
export interface ConsensusDeps extends VerifierDeps {
  /** Vote key, votes, decisions: `openVoteFolder({ folder })`. Not closed with the member. */
  readonly votes: VoteStore
  /**
   * What this member thinks of a change, its own too. It may take days, and holds up nothing else;
   * `signal` aborts when the answer is needed no more. It is asked again after a restart. To throw
   * is to say no.
   *
   * @default no to all
   */
  readonly approve?: (
    change: Proposal,
    options: { readonly signal: AbortSignal },
  ) => Promise<boolean>
}

export interface ConsensusInit {
  /** From `foundLog`; the same at every member and follower, for ever. */
  readonly genesis: LogGenesis
  /**
   * A view lasts this x (1 + view / 4), 30 s at most. Below three message delays and the check of a
   * batch, views are wasted; each height of a silent leader costs as much.
   *
   * @default 1000
   */
  readonly viewMs?: number
}

export interface Proposal extends Change {
  /** The hash of all other fields. */
  readonly id: Hash
  readonly proposer: NodeId
  readonly after: bigint
  readonly expiresAt: UnixMs
}

export interface PendingChange extends Proposal {
  readonly approvedBy: readonly NodeId[]
  readonly rejectedBy: readonly NodeId[]
}

export interface Decision extends Proposal {
  /** Several decisions may have one height, and a height may have none. */
  readonly height: bigint
  readonly decidedAt: UnixMs
  readonly certificate: DecisionCertificate
}

/** With the same `after` and `expiresAt`, a node that has restarted takes a proposal up again. */
export interface DecideOptions extends AbortOptions {
  /** The height at which the caller read what it changes. @default `status.height` */
  readonly after?: bigint
  /** At most 30 days ahead. @default in 7 days */
  readonly expiresAt?: UnixMs
}

export interface DecisionsOptions extends AbortOptions {
  readonly after?: bigint
  readonly until?: bigint
}

export interface FinalOptions extends Omit<VerifyOptions, 'peers' | 'liarsMax'> {
  /** Members that can compute it: they are asked first. @default those that are connected */
  readonly peers?: readonly NodeId[]
}

export interface ConsensusStatus {
  readonly log: Hash
  /** The last that is decided and applied here; 0: none. */
  readonly height: bigint
  /** Of the next height; above 1, leaders fail. */
  readonly view: number
  /** `unseated`: a member with another vote key than the log knows. It needs a `seat` decided. */
  readonly role: 'member' | 'unseated' | 'follower'
  readonly members: readonly NodeId[]
  /** Of the members, in their order. */
  readonly seats: readonly Seat[]
  readonly quorum: number
  /** 0: it bears crashes only. */
  readonly liarsMax: number
}

export interface TrustPoint {
  readonly cause: TrustCause
  /** After it. */
  readonly trust: number
  readonly height: bigint
  readonly at: UnixMs
  /** Of the entry that caused it; none for `founder` and `idle`. */
  readonly certificate: DecisionCertificate | undefined
  /** If that entry is evidence. */
  readonly evidence: Evidence | undefined
}

export interface ConsensusEvents {
  /** Found here, and on its way into the log. */
  evidence: Evidence
  /** A height is applied: members and trust may have changed. Not for those read at the start. */
  height: ConsensusStatus
  /** This node has stopped: its disk failed, or `ERR_CONSENSUS_DIVERGED`. */
  error: Error
}

/** A member of a group that decides together, or a follower, which does all but vote. */
export interface Consensus
  extends Pick<Verifier, 'verify'>, Startable, TypedEvents<ConsensusEvents> {
  readonly status: ConsensusStatus
  /**
   * Resolves when decided and applied here. An abort does not take it back. Rejects
   * `ERR_CONSENSUS_SUPERSEDED`, `_REJECTED`, `_EXPIRED`, `_BUSY`; with a `RangeError` what is too
   * large, and a change of members that is impossible.
   */
  decide(change: Change, options?: DecideOptions): Promise<Decision>
  /**
   * Every decision above the height `after` (0), in order, without gap, up to the height `until`
   * or the stop. They are read from the store: a slow reader takes no memory.
   */
  decisions(options?: DecisionsOptions): AsyncIterable<Decision>
  /** What waits for approvals or for its height. A follower knows only its own. */
  pending(): PendingChange[]
  /** By 2f+1 members: strangers may rely on it, and it counts for trust soon after. */
  verifyFinally(task: Task, options?: FinalOptions): Promise<VerifiedResult>
  /**
   * Brings evidence into the log. False: it changes nothing, being known, too old or against no
   * member. Rejects `ERR_CONSENSUS_UNPROVEN`.
   */
  report(evidence: Evidence, options?: AbortOptions): Promise<boolean>
  /** 0..1000; `undefined`: no member. */
  trustOf(node: NodeId): number | undefined
  /** Until when a node gets no work; `Infinity`: until a `pardon`; `undefined`: it may work. */
  barredUntil(node: NodeId): UnixMs | undefined
  /** The last 1,024 events that made the trust of a member, or of a former one; oldest first. */
  explainTrust(node: NodeId): Promise<TrustPoint[]>
  /** With it, anybody checks certificates and evidence of this log. */
  lineage(): Lineage
  /** For `foundLog`, when a quorum is lost for good. */
  lastState(): LastState
  /** The votes of the quorums that this node saw at a height, for `findEquivocations`. */
  votesAt(height: bigint): Promise<Signed<Vote>[]>
}
