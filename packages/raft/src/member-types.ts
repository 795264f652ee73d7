/** The public interface of a Raft member. */
import type {
  AbortOptions,
  Clock,
  Logger,
  MessageTransport,
  NodeId,
  Random,
  Startable,
  TypedEvents,
} from '@mycelium/interface'
import type {
  CapturedSnapshot,
  CoreInit,
  DriverInit,
  DriverState,
  ProposalOutcome,
  ReadOutcome,
} from './core/driver-ports.ts'
import type { MemoryStorage } from './core/memory-storage.ts'
import type { RaftStatus } from './core/raw-node.ts'
import type { StateMachine } from './core/state-machine.ts'
import type { ThirdVoter } from './core/witness-relay.ts'
import type {
  Entry,
  EntryId,
  LogIndex,
  Membership,
  MembershipChange,
  RaftId,
  Snapshot,
} from './core/types.ts'
import type { LogRecord } from './wire.ts'

/** The durable log of a member. `openDiskLog` provides one. */
export interface MemberLog {
  /** The id of the disk. A member that loses its disk becomes a different member. */
  readonly diskId: string
  /** The recovered log. After `start`, only the member may update it. */
  readonly storage: MemoryStorage
  /** Appends a record. `done` runs in order once it is durable (written, without `mustSync`). */
  append(record: LogRecord, mustSync: boolean, done: () => void): void
  /** Saves a snapshot durably, one at a time. Entries before `keepFrom` may then be deleted. */
  saveSnapshot(snapshot: CapturedSnapshot, keepFrom: LogIndex): Promise<void>
  /** Aborts, with the error as its reason, when the log can no longer persist anything. */
  readonly failed: AbortSignal
}

export interface RaftMemberDeps<Result> {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  /** The transport. The member is its only request handler while it runs, and does not stop it. */
  readonly transport: MessageTransport
  /**
   * Returns true if a node may be or have been a member. Messages from other nodes are dropped and
   * counted, because Raft trusts every sender.
   * @default every peer of the transport is allowed
   */
  readonly mayTakePart?: (node: NodeId) => boolean
  /**
   * Responds on behalf of witnesses.
   * @default no witnesses
   */
  readonly thirdVoter?: ThirdVoter
  /** The log. The member does not close it. */
  readonly log: MemberLog
  /** The state machine, in its initial state. The member restores it from the log. */
  readonly machine: StateMachine<Result>
  /**
   * Schedules the member's next turn, after the pending input has been received. An earlier call
   * lowers latency; a later one batches more work.
   * @default `setImmediate`
   */
  readonly nextTurn?: (callback: () => void) => void
}

/**
 * The settings of a member. Storage is always asynchronous. Proposals are never forwarded, because
 * only the leader knows their outcome.
 */
export interface RaftMemberInit
  extends DriverInit, Omit<CoreInit, 'isAsync' | 'forwardsProposals'> {
  /** The name that distinguishes groups on a shared transport: 1..64 bytes (text as UTF-8). */
  readonly group: string | Uint8Array
  /**
   * The snapshot with which an empty log starts. It must be the same on all founders. Without it, a
   * member with an empty log waits until a leader adds it. It is ignored if the log is not empty.
   */
  readonly bootstrap?: Snapshot
  /**
   * The size of the largest snapshot that this member accepts from a leader, up to 2 GiB. It holds
   * one in memory twice while it receives it.
   * @default 256 MiB
   */
  readonly stateBytesMax?: number
}

export interface RaftMemberEvents {
  /** The role, leader or term has changed. */
  changed: DriverState
  /** Entries up to `index` were applied. It is emitted at most once per turn. */
  applied: { readonly index: LogIndex }
  /** A membership is in effect on this member from `index` on. */
  membership: { readonly membership: Membership; readonly index: LogIndex }
  /** The member has failed and stopped for good. It is emitted once. */
  failed: { readonly error: unknown }
}

/** Callbacks that see every entry. They run synchronously and in order, and must not throw. */
export interface RaftObserver<Result> {
  /** Called right after each entry is applied. Only entries with data have a `result`. */
  applied?(entry: Entry, result: Result | undefined): void
  /**
   * Called when a snapshot is restored. The entries that it skips, up to `id`, are not reported.
   */
  restored?(id: EntryId): void
  changed?(state: DriverState): void
}

/** The member's counters since `start`. */
export interface RaftMemberStats {
  /** The event loop turns in which the member ran. */
  readonly turns: number
  /** The messages meant for another group, or for a previous member on this node. */
  readonly foreignMessages: number
  /** The messages that could not be decoded. */
  readonly malformedMessages: number
  /** The messages that the transport did not accept. */
  readonly droppedMessages: number
  readonly snapshotsTaken: number
  readonly snapshotsSent: number
  readonly snapshotsReceived: number
}

/** A running member of a Raft group. It can be started and stopped once. */
export interface RaftMember<Result> extends Startable, TypedEvents<RaftMemberEvents> {
  /** The member's id, `<node>/<disk>`. */
  readonly id: RaftId
  /** Aborts when the member fails, because of a disk error or a throwing state machine. */
  readonly failed: AbortSignal
  readonly stats: RaftMemberStats
  /**
   * The role, leader and term; cheap to read. When not running: a leaderless follower in term 0.
   */
  readonly state: DriverState
  /**
   * Returns the detailed Raft state.
   * @throws {TypeError} if the member is not running
   */
  status(): RaftStatus
  /**
   * Proposes an entry, and resolves with the state machine's result once it is applied locally.
   * Calls in the same turn are batched. Aborting does not withdraw the proposal. `data` is not
   * copied and must not be modified.
   *
   * Rejects with `ERR_RAFT_PROPOSAL_DROPPED` if it had no effect (see `reason`; only the leader
   * accepts proposals). Rejects with `ERR_RAFT_PROPOSAL_UNKNOWN` if it may have had an effect, so
   * the state machine must deduplicate a retry.
   *
   * @throws {RangeError} if `data` is empty or longer than 16 MiB
   */
  propose(data: Uint8Array, options?: AbortOptions): Promise<Result>
  /**
   * The callback form of {@link propose}. `settle` is called once. If it throws, the member fails.
   */
  submit(data: Uint8Array, settle: (outcome: ProposalOutcome<Result>) => void): void
  /**
   * Proposes a membership change, and resolves when it is in effect locally. Rejects like
   * {@link propose}, or with `ERR_RAFT_MEMBERSHIP_CHANGE` if it is invalid or another is pending.
   */
  proposeChange(change: MembershipChange, options?: AbortOptions): Promise<EntryId>
  /**
   * Resolves when the state machine can be read linearizably: it has applied everything that was
   * acknowledged before this call. Concurrent calls share one round of messages. It waits while
   * there is no leader. Rejects with `ERR_RAFT_READ_DROPPED` if too many reads are waiting, the
   * member stops, or an election timeout has passed since it learned of its removal.
   */
  readIndex(options?: AbortOptions): Promise<void>
  /** The callback form of {@link readIndex}. `settle` is called once. */
  whenReadable(settle: (outcome: ReadOutcome) => void): void
  /**
   * Transfers leadership to a voter, or gives up after an election timeout. A follower forwards the
   * request to the leader.
   */
  transferLeadership(to: RaftId): void
  /** Sends the commit index at once to a node that waits for the entry being applied. */
  tellCommit?(node: NodeId): void
  /** Makes a snapshot due after the entries that are being applied, however short the log is. */
  requestSnapshot?(): void
  /**
   * Reports that a node seems to be down, although its connection has not ended. If it is the
   * leader, this member campaigns early, and wins only if a majority has lost the leader too.
   */
  peerLost?(node: NodeId): void
  /** Campaigns now. Members that still hear from a leader deny their vote. */
  campaign(): void
  /** Adds an observer, and returns a function that removes it. */
  observe(observer: RaftObserver<Result>): () => void
}
