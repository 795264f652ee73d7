import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { VolumeSource } from './core/task.ts'
import type { VolumeWish } from './core/volume-request.ts'

/** The volume operations that a provisioner needs. Every method is idempotent. */
export interface VolumeStore {
  make(name: string, wish: VolumeWish, options: AbortOptions): Promise<void>
  /** Sets the machines that may use the volume. */
  allow(name: string, nodes: readonly NodeId[], options: AbortOptions): Promise<void>
  /** Grows the volume to at least this size. */
  grow(name: string, sizeBytes: number, options: AbortOptions): Promise<void>
  erase(name: string, options: AbortOptions): Promise<void>
}

export interface StoredSnapshot {
  /** When it was taken, in milliseconds since 1970. */
  readonly time: number
  readonly sizeBytes: number
}

/** The snapshot operations that a provisioner needs. Every method is idempotent. */
export interface SnapshotStore {
  /** Takes a snapshot, unless the volume has one of that name. */
  take(volume: string, name: string, options: AbortOptions): Promise<StoredSnapshot>
  /** Rejects if the volume has no snapshot of that name. */
  find(volume: string, name: string, options: AbortOptions): Promise<StoredSnapshot>
  remove(volume: string, name: string, options: AbortOptions): Promise<void>
  /** Makes a volume as a full copy. Rejects if the source is larger than the wish. */
  copy(name: string, wish: VolumeWish, source: VolumeSource, options: AbortOptions): Promise<void>
}
