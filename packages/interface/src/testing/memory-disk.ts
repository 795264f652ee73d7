import type { FencingEpoch } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { MemoryBlocks, type MemoryDiskInit, type VolumeOperation } from './memory-blocks.ts'
import { MemoryVolume } from './memory-volume.ts'

/** An in-memory disk on which volumes can be opened, with ways to inject faults. */
export interface MemoryDisk {
  /**
   * Opens the disk's volume. A writer fences all older writers.
   *
   * @param init - without `writer`, the volume is read-only
   * @throws {VolumeFencedError} `ERR_VOLUME_FENCED` if a newer writer has opened it
   */
  open(init?: { readonly writer?: FencingEpoch }): BlockVolume
  /** Simulates a power loss: closes all volumes and reverts every second unflushed block. */
  losePower(): void
  /** Flips one bit of a written block. */
  rot(offset: number): void
  /** If true, there is no space for new blocks. */
  isFull: boolean
  /** If true, flushes fail. */
  isFlushFailing: boolean
  /** A hook that runs before each operation. The operation awaits it, and fails if it throws. */
  onOperation: ((operation: VolumeOperation) => Promise<void> | void) | undefined
}

/**
 * Creates an in-memory disk whose {@link BlockVolume}s implement the whole contract.
 *
 * @throws {RangeError} if the size is not a multiple of the block size, or that is not a power of 2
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
