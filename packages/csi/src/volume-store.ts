import type { AbortOptions, NodeId } from '@mycelium/interface'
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
