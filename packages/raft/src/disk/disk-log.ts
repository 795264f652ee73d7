/** The public interface of the durable log. */
import type { MemoryStorage } from '../core/memory-storage.ts'
import type { EntryId, LogIndex, Membership, Snapshot } from '../core/types.ts'
import type { LogRecord } from '../wire.ts'

export interface DiskLogInit {
  /** The log's directory. It must be private to this user, and is created with mode 0700. */
  readonly folder: string
  /**
   * The snapshot with which a new log starts, for a founding member. It is ignored if a log exists.
   * @default none: the member waits to be added
   */
  readonly start?: Snapshot
  /**
   * The size of a segment file: a multiple of 4 KiB from 64 KiB to 1 GiB. A larger size means fewer
   * files but more unused space; a smaller one frees old entries sooner.
   * @default 16 MiB
   */
  readonly segmentBytes?: number
  /**
   * If false, nothing is written, and acknowledged data is lost when the process exits. Each run is
   * then a new member that waits to be added. Use it for tests, or where losing a member is cheaper
   * than waiting for a disk.
   * @default true
   */
  readonly isDurable?: boolean
}

/** A snapshot of the local state machine. */
export interface OwnSnapshot {
  /** The last entry that the snapshot includes. */
  readonly id: EntryId
  readonly membership: Membership
  /** The serialized state. It is iterated once, while later entries are written. */
  readonly parts: Iterable<Uint8Array>
}

/** Log statistics. Counters start when the log is opened. */
export interface DiskLogStats {
  /** The number of calls to `append`. */
  readonly appends: number
  /** The records written. A lone commit index is written with the next record, or superseded. */
  readonly records: number
  /** The synchronous writes. Each is one frame with all records that were waiting. */
  readonly syncs: number
  /** The bytes of frames written. */
  readonly bytes: number
  /** The records that are currently waiting to be durable. */
  readonly waiting: number
  /** The current number of segments that contain a frame. */
  readonly segments: number
  /** The total data size of the snapshots that are currently kept. */
  readonly snapshotBytes: number
  /** The bytes of a torn tail that were discarded when the log was opened. */
  readonly tornBytes: number
  /** The median write time of recent frames, in milliseconds, or 0 if there were none. */
  readonly syncMsMedian: number
}

/**
 * An open log on disk. Its directory is locked until the log is disposed of. Disposal writes the
 * pending records and aborts a running `saveSnapshot`.
 */
export interface DiskLog extends AsyncDisposable {
  /**
   * A random id of 16 hex digits, stored in the directory. A member that loses its disk therefore
   * becomes a different member.
   */
  readonly diskId: string
  /** The recovered log. The caller keeps it current by calling `persist` after each `append`. */
  readonly storage: MemoryStorage
  /**
   * Appends a record, atomically and in order, and takes ownership of it. Records that arrive in
   * the same turn or during a write share one sync. Raft's flow control bounds the queue.
   *
   * @param mustSync - if false, a lone commit index is deferred to the next record
   * @param done - called in order, in a later turn, when the record is durable; never after a
   * failure
   */
  append(record: LogRecord, mustSync: boolean, done: () => void): void
  /**
   * Writes a snapshot durably beside the log, then deletes the files that are no longer needed.
   * Only one call may run at a time. It has no effect if a newer snapshot has arrived meanwhile.
   *
   * @param keepFrom - the first entry that must be kept; at most 1 above the snapshot's index
   * @throws {InvariantError} `ERR_RAFT_INVARIANT` if a save is running, or the snapshot is beyond
   * the log
   * @throws {RangeError} if `keepFrom` is out of range, or the parts exceed 256 MiB
   * @throws the reason of `failed`, or an `AbortError` when the log is disposed of
   */
  saveSnapshot(snapshot: OwnSnapshot, keepFrom: LogIndex): Promise<void>
  /**
   * Aborts at the first failure, with `ERR_RAFT_DISK_FULL` or `ERR_RAFT_DISK` as its reason. The
   * member must then stop. A failed sync is not retried, because the state of the data is unknown.
   * To continue, open the log again.
   */
  readonly failed: AbortSignal
  stats(): DiskLogStats
  /** Does what disposing of the log does. It is idempotent. */
  close(): Promise<void>
}
