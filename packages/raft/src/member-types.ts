/** A member as its users see it. */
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
import type { ThirdVoter } from './core/third-relay.ts'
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

/** The durable log of a member: what `openDiskLog` gives, or anything else that keeps its word. */
export interface MemberLog {
  /** Made with the disk, and lost with it: a member that lost its disk is another member. */
  readonly diskId: string
  /** What was found. From `start` on the member keeps it up to date, and nobody else. */
  readonly storage: MemoryStorage
  /** `done`, in order: it and all before it are durable; with `mustSync` false: written. */
  append(record: LogRecord, mustSync: boolean, done: () => void): void
  /** Durable when it resolves; entries before `keepFrom` may go then. One at a time. */
  saveSnapshot(snapshot: CapturedSnapshot, keepFrom: LogIndex): Promise<void>
  /** Aborts when nothing can be made durable any more, with the error as its reason. */
  readonly failed: AbortSignal
}

export interface RaftMemberDeps<Result> {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  /** The member is its only handler of requests from `start` to `stop`. Not stopped with it. */
  readonly transport: MessageTransport
  /**
   * Whether a node may be a member, now or once. Messages of others are dropped and counted: Raft
   * believes whoever speaks to it. @default every peer of the transport may
   */
  readonly mayTakePart?: (node: NodeId) => boolean
  /** Answers for voters that are no machines. @default there are none */
  readonly thirdVoter?: ThirdVoter
  /** Not closed with the member. */
  readonly log: MemberLog
  /** In its first state; what the log holds of it is restored, and then applied, by the member. */
  readonly machine: StateMachine<Result>
  /**
   * Calls back when all that has come by now was taken note of. Sooner: less waiting; later: more
   * is carried out at once. @default `setImmediate`
   */
  readonly nextTurn?: (callback: () => void) => void
}

/**
 * Settings. Two of the core are not for choice: storage is asynchronous, and proposals are not
 * passed on, for only the leader can tell what becomes of one.
 */
export interface RaftMemberInit
  extends DriverInit, Omit<CoreInit, 'isAsync' | 'forwardsProposals'> {
  /** Tells groups apart that share a transport: 1..64 bytes, a text in UTF-8. */
  readonly group: string | Uint8Array
  /**
   * With which an empty log begins, the same at all first members. Without it, a member with an
   * empty log waits until a leader has added it. Ignored when the log is not empty.
   */
  readonly bootstrap?: Snapshot
}

export interface RaftMemberEvents {
  /** Another role, leader or term. */
  changed: DriverState
  /** After each turn in which entries were applied: the last of them. */
  applied: { readonly index: LogIndex }
  /** In force here from `index` on. */
  membership: { readonly membership: Membership; readonly index: LogIndex }
  /** The member has stopped acting, and will not act again. Once. */
  failed: { readonly error: unknown }
}

/** Called within the turn, in order: for who follows every entry. Must not throw. */
export interface RaftObserver<Result> {
  /** Each committed entry, right after it was applied; `result` of those with data. */
  applied?(entry: Entry, result: Result | undefined): void
  /** The machine has jumped to a snapshot: entries up to `id` were not told. */
  restored?(id: EntryId): void
  changed?(state: DriverState): void
}

/** Numbers since `start`. */
export interface RaftMemberStats {
  /** Turns of the event loop in which something was done. */
  readonly turns: number
  /** Messages of other groups, or to another member: one that was here before. */
  readonly foreignMessages: number
  /** Bytes that no member of ours has sent. */
  readonly malformedMessages: number
  /** Messages that the transport did not take. */
  readonly droppedMessages: number
  readonly snapshotsTaken: number
  readonly snapshotsSent: number
  readonly snapshotsReceived: number
}

/** One member of a group. One life: `start`, then `stop`. */
export interface RaftMember<Result> extends Startable, TypedEvents<RaftMemberEvents> {
  /** `<node>/<disk>`. */
  readonly id: RaftId
  /** Aborts when the member has failed: its disk, or the state machine threw. */
  readonly failed: AbortSignal
  readonly stats: RaftMemberStats
  /** Cheap. Before `start` and after the end: a follower of nobody, in term 0. */
  readonly state: DriverState
  /** @throws {TypeError} it does not run */
  status(): RaftStatus
  /**
   * Resolves with what the machine returned, when it is agreed on and applied here. Many calls of
   * one turn cost little more than one. An abort does not take the proposal back. `data` is not
   * copied: it must not change any more.
   *
   * Rejects `ERR_RAFT_PROPOSAL_DROPPED` (surely of no effect; `reason` says why: only the leader
   * takes proposals) or `ERR_RAFT_PROPOSAL_UNKNOWN` (perhaps of effect: who repeats it must be
   * recognised by the machine).
   *
   * @throws {RangeError} `data` is empty, or longer than 16 MiB
   */
  propose(data: Uint8Array, options?: AbortOptions): Promise<Result>
  /**
   * {@link propose} without a promise: `settle` is called once, and must not throw; an error there
   * is taken for one of the member.
   */
  submit(data: Uint8Array, settle: (outcome: ProposalOutcome<Result>) => void): void
  /**
   * Resolves when it is in force here. One at a time. Rejects as {@link propose}, and with
   * `ERR_RAFT_MEMBERSHIP_CHANGE`: it makes no sense now, or comes too early.
   */
  proposeChange(change: MembershipChange, options?: AbortOptions): Promise<EntryId>
  /**
   * Resolves when the machine has applied all that was acknowledged anywhere before this call, so
   * that it may be read. Calls of one moment share one round of messages. Waits for a leader while
   * there is none; rejects `ERR_RAFT_READ_DROPPED` when too many wait, when the member ends, and an
   * election timeout after it has learnt of its removal.
   */
  readIndex(options?: AbortOptions): Promise<void>
  /** {@link readIndex} without a promise: `settle` is called once. */
  whenReadable(settle: (outcome: ReadOutcome) => void): void
  /** As leader: hands over to this voter, within an election timeout or not at all. Otherwise the
   * leader is asked to. */
  transferLeadership(to: RaftId): void
  /** While an entry is applied: this node waits for it, and is told at once. */
  tellCommit?(node: NodeId): void
  /** Stands for election now. Those who hear a leader refuse. */
  campaign(): void
  /** Follows every entry from now on. Returns what ends that. */
  observe(observer: RaftObserver<Result>): () => void
}
