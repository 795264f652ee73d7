/** What a {@link RaftDriver} needs from whoever runs it, and tells it. */
import type { MonotonicMs } from '@mycelium/interface'
import type { MembershipChangeError, ProposalDroppedError } from '../errors.ts'
import type { LogRecord } from '../wire.ts'
import type { RaftInit } from './config.ts'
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

/** What became of a proposal. */
export type ProposalOutcome<Result> =
  /** Agreed on, and applied here. Of a change of membership: `result` is `undefined`. */
  | { readonly kind: 'applied'; readonly id: EntryId; readonly result: Result | undefined }
  /** Surely of no effect, now and later. */
  | { readonly kind: 'dropped'; readonly error: ProposalDroppedError | MembershipChangeError }
  /** This member leads no more: perhaps others have it, perhaps nobody. */
  | { readonly kind: 'unknown' }
  /** Passed on to the leader (`forwardsProposals`), which tells nobody what becomes of it. */
  | { readonly kind: 'forwarded' }

/** `dropped`: too many wait, the member knows that it was removed, or the driver was ended. */
export type ReadOutcome = 'readable' | 'dropped'

/** What is true now, of this member. */
export interface DriverState extends SoftState {
  readonly term: Term
}

/** A state of the machine on its way to the disk or to a follower. */
export interface CapturedSnapshot {
  /** The last entry that it stands for. */
  readonly id: EntryId
  readonly membership: Membership
  /** Of the state machine, made while they are asked for. To be gone through once. */
  readonly parts: Iterable<Uint8Array>
}

/**
 * Called within calls of the driver. Meanwhile it may be asked to propose and to read, and nothing
 * else. `done` may be called at any time, also at once; `flush` must follow.
 */
export interface DriverPorts<Result> {
  /**
   * To one member, best effort: all of one turn at once, to travel as one. A loss that is noticed
   * should come back as `reportUnreachable`.
   */
  send(to: RaftId, messages: readonly Message[]): void
  /**
   * `message.snapshot` with the bytes in `parts` instead of in its empty `data`. Afterwards
   * `reportSnapshot` must follow.
   */
  sendSnapshot(message: MessageOf<'snapshot'>, parts: Iterable<Uint8Array>): void
  /** True: a snapshot to this member goes by `send`, without data, and needs no report. */
  keepsNoState?(id: RaftId): boolean
  /**
   * To the end of the log on disk, whole or not at all, and not without all before it. `done` when
   * it is durable; a disk that fails calls it no more.
   */
  write(record: LogRecord, done: () => void): void
  /**
   * Beside the log, durable, one at a time; then entries before `keepFrom` may go, and `done` is
   * called. A record with a newer snapshot that was written meanwhile stays the newest.
   */
  saveSnapshot(snapshot: CapturedSnapshot, keepFrom: LogIndex, done: () => void): void
  /**
   * Each committed entry in order, right after it was applied; also changes of membership and
   * entries without data, which the machine never sees (`result` is `undefined`).
   */
  applied(entry: Entry, result: Result | undefined): void
  /** The machine has jumped to a snapshot of the leader: entries up to `id` will not come. */
  restored(id: EntryId): void
  /** Another role, leader or term. */
  changed(state: DriverState): void
  /** In force here from `index` on. */
  membershipChanged(membership: Membership, index: LogIndex): void
}

/** When the log is cut, and how much of it stays. */
export interface SnapshotInit {
  /** Entries applied since the last snapshot until the next one. @default 50_000 */
  readonly snapshotEntries?: number
  /**
   * Bytes of such entries (16 for each and its data), whichever comes first. But never fewer bytes
   * than the last snapshot had, so that at most as much is written for snapshots as for the log.
   * More: a longer log in memory and at a restart; less: the state is written more often.
   *
   * @default 8 MiB
   */
  readonly snapshotBytes?: number
  /**
   * Entries that stay before a snapshot, so that a follower a little behind needs none. More:
   * memory. @default 5_000
   */
  readonly keptEntries?: number
  /** Their bytes at most. @default 4 MiB */
  readonly keptBytes?: number
}

export interface DriverInit extends SnapshotInit {
  /** @default 100 */
  readonly tickMs?: MonotonicMs
  /** Entries applied in one call: time and messages must have their turn. @default 512 */
  readonly applyCountMax?: number
  /** Proposals that wait to be applied; above, they are dropped (`log-full`). @default 65_536 */
  readonly proposalsMax?: number
}

/** Settings of the core that whoever runs a driver may choose. */
export type CoreInit = Omit<RaftInit, 'storage' | 'appliedIndex' | 'membership'>
