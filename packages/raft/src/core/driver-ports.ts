/** The interfaces between a {@link RaftDriver} and the code that runs it. */
import type { MonotonicMs, Random } from '@mycelium/interface'
import type { MembershipChangeError, ProposalDroppedError } from '../errors.ts'
import type { LogRecord } from '../wire.ts'
import type { RaftInit } from './config.ts'
import type { MemoryStorage } from './memory-storage.ts'
import type { RawNode } from './raw-node.ts'
import type { StateMachine } from './state-machine.ts'
import type {
  Entry,
  EntryId,
  LogIndex,
  Membership,
  Message,
  MessageOf,
  RaftId,
  SoftState,
  Term,
} from './types.ts'

export interface DriverDeps<Result> {
  /** The Raft node. It must use the same `storage`, and nothing else may drive it. */
  readonly node: RawNode
  /** The in-memory copy of the durable log, which the driver keeps up to date. */
  readonly storage: MemoryStorage
  /** The state machine, in its initial state. */
  readonly machine: StateMachine<Result>
  readonly random: Random
  readonly ports: DriverPorts<Result>
}

/** The outcome of a proposal. */
export type ProposalOutcome<Result> =
  /** It was committed and applied locally. For a membership change, `result` is `undefined`. */
  | { readonly kind: 'applied'; readonly id: EntryId; readonly result: Result | undefined }
  /** It had no effect and never will. */
  | { readonly kind: 'dropped'; readonly error: ProposalDroppedError | MembershipChangeError }
  /** This member lost leadership. The proposal may or may not be committed. */
  | { readonly kind: 'unknown' }
  /** It was forwarded to the leader (`forwardsProposals`), which does not report the outcome. */
  | { readonly kind: 'forwarded' }

/**
 * The outcome of a read. It is `dropped` if too many reads are waiting, the member knows that it
 * was removed, or the driver has ended.
 */
export type ReadOutcome = 'readable' | 'dropped'

/** The member's current role, leader and term. */
export interface DriverState extends SoftState {
  readonly term: Term
}

/** A snapshot of the state machine that is being written to disk or sent to a follower. */
export interface CapturedSnapshot {
  /** The last entry that the snapshot includes. */
  readonly id: EntryId
  readonly membership: Membership
  /** The serialized state, produced lazily. It can be iterated once. */
  readonly parts: Iterable<Uint8Array>
}

/**
 * The callbacks through which the driver does I/O and reports events. They run inside driver calls,
 * and may call back only to propose or read. `done` may be called at any time, even synchronously,
 * and must be followed by `flush`.
 */
export interface DriverPorts<Result> {
  /**
   * Sends one turn's messages to a member as a batch, best effort. A detected loss should be
   * reported with `reportUnreachable`.
   */
  send(to: RaftId, messages: readonly Message[]): void
  /**
   * Sends a snapshot whose data is in `parts`; `message.snapshot.data` is empty. The result must be
   * reported with `reportSnapshot`.
   */
  sendSnapshot(message: MessageOf<'snapshot'>, parts: Iterable<Uint8Array>): void
  /** True for a witness. Its snapshots go through `send` without data, and need no report. */
  keepsNoState?(id: RaftId): boolean
  /**
   * Appends a record to the log on disk, atomically and in order. Calls `done` when it is durable,
   * and never after a disk failure.
   */
  write(record: LogRecord, done: () => void): void
  /**
   * Saves a snapshot durably beside the log, one at a time, then calls `done`. Entries before
   * `keepFrom` may then be deleted. A newer snapshot written meanwhile remains the newest.
   */
  saveSnapshot(snapshot: CapturedSnapshot, keepFrom: LogIndex, done: () => void): void
  /**
   * Reports each committed entry in order, right after it is applied. This includes membership
   * changes and empty entries, which the state machine never sees (`result` is `undefined`).
   */
  applied(entry: Entry, result: Result | undefined): void
  /** Reports that the leader's snapshot was restored. Entries up to `id` will not be reported. */
  restored(id: EntryId): void
  /** Reports a change of role, leader or term. */
  changed(state: DriverState): void
  /** Reports the membership that is in effect on this member from `index` on. */
  membershipChanged(membership: Membership, index: LogIndex): void
}

/** The settings for snapshots and log compaction. */
export interface SnapshotInit {
  /**
   * The number of applied entries after which a snapshot is taken.
   * @default 50_000
   */
  readonly snapshotEntries?: number
  /**
   * The bytes of applied entries (data plus 16 each) after which a snapshot is taken, if that comes
   * first. Either way, a snapshot waits until the entries are as large as the previous snapshot, or
   * a million, so snapshots cause no more writes than the log. A higher value means a longer log in
   * memory and at restart; a lower one writes the state more often.
   *
   * @default 8 MiB
   */
  readonly snapshotBytes?: number
  /**
   * The number of entries kept before a snapshot, so that a slightly lagging follower needs no
   * snapshot. A higher value costs memory.
   * @default 5_000
   */
  readonly keptEntries?: number
  /**
   * The maximum bytes of those kept entries.
   * @default 4 MiB
   */
  readonly keptBytes?: number
}

export interface DriverInit extends SnapshotInit {
  /**
   * The length of a tick.
   * @default 100
   */
  readonly tickMs?: MonotonicMs
  /**
   * If true, a follower sets no timer for the first tick after a leader's message. That tick only
   * counts, so the next message can deliver it. It needs an `electionTicks` of at least 4.
   * @default false
   */
  readonly sharesWakeUps?: boolean
  /**
   * The maximum entries applied per call, so that ticks and messages are not starved.
   * @default 512
   */
  readonly applyCountMax?: number
  /**
   * The maximum number of pending proposals. More are dropped (`log-full`).
   * @default 65_536
   */
  readonly proposalsMax?: number
}

/** The core settings that the user of a driver may choose. */
export type CoreInit = Omit<RaftInit, 'storage' | 'appliedIndex' | 'membership'>
