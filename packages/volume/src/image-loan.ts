import type { FileHandle } from 'node:fs/promises'
import { REGIONS_MAX } from './constants.ts'
import type { Region, SumStore } from './sum-store.ts'

/** The numbers of some blocks, and a buffer that begins with their content in the same order. */
export interface OldBlocks {
  readonly blocks: readonly number[]
  readonly bytes: Uint8Array
}

/**
 * The file `image`, lent to native code. Do not use or close the volume until `end`. Its snapshots
 * may be read, compared and removed meanwhile.
 */
export interface ImageLoan {
  /** A descriptor opened for this loan, so that its flushes report every lost write. */
  readonly fd: number
  /**
   * Pins a region, which is required before its 1,023 blocks are read or written. Rejects with the
   * system's error, or with a `RangeError` beyond 4,096 regions.
   *
   * @returns the blocks' checksums, which a writer must update before `end`
   */
  pin(region: number, use: 'read' | 'write'): Promise<Uint32Array>
  /**
   * Returns the numbers of the 64 KiB chunks that overlap a region, and whose content a snapshot
   * still needs. Each must be saved before any of its blocks is written.
   */
  unsavedIn(region: number): Promise<readonly number[]>
  /** Durably saves a chunk for the snapshots. Unlike a write, it drops none on a full disk. */
  save(chunk: number): Promise<void>
  /** Like `unsavedIn`, but returns the numbers of blocks, so that a small write copies less. */
  unsavedBlocksIn(region: number): Promise<readonly number[]>
  /** Like `save`, for adjacent blocks. Concurrent calls share a flush. */
  saveBlocks(first: number, count: number): Promise<void>
  /**
   * Like `saveBlocks`, for any blocks that the borrower has read and verified with their checksums.
   * They share one flush, and are not read again. `bytes` must not change until it has settled.
   */
  saveOld(old: OldBlocks): Promise<void>
  /**
   * Ends the loan. Call it once, with no I/O in flight. After a failed flush, all later ones fail.
   */
  end(outcome: { readonly hasFlushFailed: boolean }): Promise<void>
}

export function createImageLoan(file: FileHandle, store: SumStore, fail: () => void): ImageLoan {
  const indexes = new Set<number>()
  const used: Region[] = []
  const written: Region[] = []
  return {
    fd: file.fd,
    pin: async (index, use) => {
      if (indexes.add(index).size > REGIONS_MAX)
        throw new RangeError(`regions must be at most ${REGIONS_MAX}`)
      const [region] = (await store.use(index, index)) as readonly [Region]
      used.push(region)
      if (use === 'write') {
        written.push(region)
        await store.beginWrite(region)
      }
      return region.page.subarray(1)
    },
    unsavedIn: async () => [],
    save: async () => {},
    unsavedBlocksIn: async () => [],
    saveBlocks: async () => {},
    saveOld: async () => {},
    end: async ({ hasFlushFailed }) => {
      if (hasFlushFailed) fail()
      for (const region of written) store.endWrite(region)
      store.release(used)
      await file.close().catch(fail)
    },
  }
}
