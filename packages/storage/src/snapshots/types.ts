/** The snapshot API of the embedded engine. */
import type { AbortOptions, BlockVolume, NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, type Shape } from '@mycelium/interface/arguments'
import type { Range } from '../core/messages.ts'

/** What identifies a snapshot of a volume. The engine stores no list, so its taker keeps this. */
export interface VolumeSnapshot {
  readonly id: string
  /** The size that the volume had. */
  readonly sizeBytes: number
}

export interface ReplicaOptions extends AbortOptions {
  /**
   * The nodes to ask, in this order.
   * @default those with a replica, this node first
   */
  readonly on?: readonly NodeId[]
}

/**
 * A snapshot as a read-only volume. Each call goes to any replica that has it. It rejects with
 * `ERR_VOLUME_SNAPSHOT_NOT_FOUND` if none has, and with `ERR_STORAGE_SNAPSHOT` if none that
 * responds has.
 */
export interface SnapshotDisk extends BlockVolume {
  /**
   * Returns the ranges in which it may differ from another snapshot, in ascending order, or
   * undefined if no reachable replica has both.
   */
  changesSince(id: string, options?: AbortOptions): Promise<readonly Range[] | undefined>
}

/**
 * The snapshots that replicas have. These methods need no lease, and do not disturb the volume's
 * user. `ReplicatedVolume` takes snapshots and rolls back.
 */
export interface ReplicaSnapshots<Disk extends SnapshotDisk = SnapshotDisk> {
  /** Returns the ids that each node has, oldest first. A node that does not respond is left out. */
  list(id: string, options?: ReplicaOptions): Promise<ReadonlyMap<NodeId, readonly string[]>>
  /** Opens a snapshot. An encrypted volume needs its `key`, or rejects with `ERR_STORAGE_KEY`. */
  open(
    id: string,
    snapshot: VolumeSnapshot,
    options?: ReplicaOptions & { readonly key?: Uint8Array },
  ): Promise<Disk>
  /**
   * Removes a snapshot from the replicas that have it, and resolves when its space is free. Rejects
   * with `ERR_STORAGE_SNAPSHOT` if a node does not confirm that.
   */
  remove(id: string, snapshot: string, options?: ReplicaOptions): Promise<void>
}

/** The types of the fields of these arguments, which are checked at run time. */
export const VOLUME_SNAPSHOT: Shape<VolumeSnapshot> = { id: 'string', sizeBytes: 'number' }
export const REPLICA_OPTIONS: Shape<ReplicaOptions> = { ...ABORT_OPTIONS, on: 'strings?' }
