import type { AbortOptions, BlockVolume, UnixMs } from '@mycelium/interface'

export interface SnapshotInfo {
  readonly name: string
  /** The time at which it was taken. */
  readonly time: UnixMs
  /** The size that the volume had then. */
  readonly sizeBytes: number
}

/** A file volume that can keep its earlier states. */
export interface SnapshotVolume extends BlockVolume {
  /** The snapshots, oldest first. */
  readonly snapshots: readonly SnapshotInfo[]
  /**
   * Flushes the volume, and durably keeps its present state. That includes every write that has
   * finished before the call, and none that is started after it. Rejects with
   * `ERR_VOLUME_SNAPSHOT_EXISTS`.
   *
   * @param name - 1 to 64 letters, digits, `.`, `_` and `-`
   */
  takeSnapshot(name: string): Promise<SnapshotInfo>
  /**
   * Returns a snapshot as a read-only volume, which holds no resources of its own. Its calls reject
   * with `ERR_VOLUME_SNAPSHOT_NOT_FOUND` once the snapshot is gone.
   */
  openSnapshot(name: string): BlockVolume
  /**
   * Returns the ranges in which two snapshots may differ, in ascending order. Without `to`, it
   * compares with the present state. The part by which the volume has grown counts as changed.
   */
  changesSince(
    from: string,
    options?: AbortOptions & { readonly to?: string },
  ): Promise<readonly { readonly offset: number; readonly length: number }[]>
  /**
   * Reads the data that was saved between a snapshot and the next one, from `offset` on. Resolves
   * with the first damaged range, or with undefined at the end. After 16 MiB, it resolves with an
   * empty range, at which the next call continues.
   */
  checkSnapshot(
    name: string,
    offset: number,
  ): Promise<{ readonly offset: number; readonly length: number } | undefined>
  /** Replaces a range that {@link checkSnapshot} has returned. Intact data is left as it is. */
  repairSnapshot(name: string, offset: number, bytes: Uint8Array): Promise<void>
  /**
   * Returns the volume to a snapshot, and keeps all snapshots. Other calls wait meanwhile. The size
   * stays, and what lies beyond that of the snapshot becomes zeroes. If the snapshot is damaged or
   * space is short, nothing changes. A rollback that has begun and fails is finished by the next
   * open.
   */
  rollBack(name: string): Promise<void>
  /**
   * Removes a snapshot, and resolves when its space is free. Data that an older snapshot needs is
   * copied first. If that fails, the snapshot is still gone, and the next removal or open retries.
   */
  removeSnapshot(name: string): Promise<void>
}
