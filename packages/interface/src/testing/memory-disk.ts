import type { FencingEpoch } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { MemoryBlocks, type MemoryDiskInit, type VolumeOperation } from './memory-blocks.ts'
import { MemoryVolume } from './memory-volume.ts'

/** A disk in this process that volumes are opened on, and its faults. */
export interface MemoryDisk {
  /**
   * Opens the volume that is on the disk. A writer ends the writing of all older ones.
   *
   * @param init - without `writer` it can only be read
   * @throws {VolumeFencedError} `ERR_VOLUME_FENCED`: a newer one was there
   */
  open(init?: { readonly writer?: FencingEpoch }): BlockVolume
  /** Closes all volumes. Of the blocks that were not durable every second one is as it was. */
  losePower(): void
  /** One bit of a block that was written turns. */
  rot(offset: number): void
  /** There is no room for blocks that take none yet. */
  isFull: boolean
  /** Nothing can be made durable. */
  isFlushFailing: boolean
  /** Called before each operation, which waits for it and fails with what it throws. */
  onOperation: ((operation: VolumeOperation) => Promise<void> | void) | undefined
}

/**
 * A disk in memory for {@link BlockVolume}s that keep the whole contract.
 *
 * @throws {RangeError} a size is no multiple of the block, or that no power of 2
 */
export function createMemoryDisk(init: MemoryDiskInit): MemoryDisk {
  const blocks = new MemoryBlocks(init)
  return {
    open: ({ writer } = {}) => {
      const volume = new MemoryVolume(blocks, writer)
      blocks.open(volume, writer)
      return volume
    },
    losePower: () => blocks.losePower(),
    rot: (offset) => blocks.rot(offset),
    get isFull() {
      return blocks.isFull
    },
    set isFull(isFull: boolean) {
      blocks.isFull = isFull
    },
    get isFlushFailing() {
      return blocks.isFlushFailing
    },
    set isFlushFailing(isFailing: boolean) {
      blocks.isFlushFailing = isFailing
    },
    get onOperation() {
      return blocks.onOperation
    },
    set onOperation(onOperation: MemoryDisk['onOperation']) {
      blocks.onOperation = onOperation
    },
  }
}
