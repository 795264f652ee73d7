/** The snapshot API for other components. Volumes and VMs both have it. */
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import type { Range } from '../core/messages.ts'
import type { SnapshotReason } from '../core/snapshot-list.ts'
import type { SnapshotView } from './definitions/snapshot-schemas.ts'

export interface NewSnapshot {
  /** @default its reason and its time */
  readonly name?: string | undefined
  readonly reason: SnapshotReason
  /** Any small JSON value, which its view returns. */
  readonly details?: unknown
}

/**
 * A snapshot as a read-only volume, decrypted. Its calls outlast a failover, and a start or a stop
 * of the disk's user, while a reachable machine has the snapshot.
 */
export interface OpenSnapshot extends BlockVolume {
  /**
   * Returns the ranges in which it may differ from an older snapshot, in ascending order, or
   * undefined if no reachable machine has both.
   *
   * @param id - the id of the older snapshot
   */
  changesSince(id: string, options?: AbortOptions): Promise<readonly Range[] | undefined>
}

/**
 * Manages the snapshots of named disks, on a full node. Methods reject with `ERR_NODE_USAGE` for an
 * unknown snapshot, and with `ERR_NODE_NOT_READY` if no reachable machine can do the work.
 */
export interface Snapshots {
  /** Lists a disk's snapshots, oldest first. */
  list(disk: string, options: AbortOptions): Promise<SnapshotView[]>
  /**
   * Takes a snapshot on every copy that is in sync, whether or not the disk is in use. Rejects with
   * `ERR_NODE_CONFLICT` if its name is taken, or if the disk has too many.
   */
  take(disk: string, snapshot: NewSnapshot, options: AbortOptions): Promise<SnapshotView>
  /** Removes a snapshot. Each machine frees its space when it learns of that. */
  remove(disk: string, snapshot: string, options: AbortOptions): Promise<void>
  open(disk: string, snapshot: string, options: AbortOptions): Promise<OpenSnapshot>
  /**
   * Returns a disk to a snapshot. An interrupted rollback is finished before the disk is used
   * again. A volume must not be in use (else `ERR_NODE_CONFLICT`), and a VM is stopped meanwhile.
   *
   * @param options - `details` are those of the snapshot that it takes first
   * @returns that snapshot, a rollback to which undoes this one
   */
  rollBack(
    disk: string,
    snapshot: string,
    options: AbortOptions & Pick<NewSnapshot, 'details'>,
  ): Promise<SnapshotView>
}

/** Writes the content of a new disk, which holds only zeroes. It need not flush. */
export type FillDisk = (disk: BlockVolume) => Promise<void>

/** Says that a {@link FillDisk} can also continue on the disk that an earlier attempt has left. */
export interface Resumption {
  /** Names the content. An unfinished disk of other content is replaced. */
  readonly id: string
  /** Returns true if the unfinished disk should stay after this failure, for the next attempt. */
  readonly isExpectedAfter: (error: unknown) => boolean
}
