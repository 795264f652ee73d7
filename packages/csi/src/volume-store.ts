import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { VolumeWish } from './core/volume-request.ts'

/** Where a provisioner gets volumes. Each call also resolves if its work was done before. */
export interface VolumeStore {
  make(name: string, wish: VolumeWish, options: AbortOptions): Promise<void>
  /** These machines may use it. */
  allow(name: string, nodes: readonly NodeId[], options: AbortOptions): Promise<void>
  /** To at least this size. */
  grow(name: string, sizeBytes: number, options: AbortOptions): Promise<void>
  erase(name: string, options: AbortOptions): Promise<void>
}
