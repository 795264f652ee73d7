import type { FileHandle } from 'node:fs/promises'
import { REGIONS_MAX } from './constants.ts'
import type { Region, SumStore } from './sum-store.ts'

/** The file `image` for native code. Until `end`, the volume must not be used or closed. */
export interface ImageLoan {
  /** Opened for this loan, so that its flushes learn of every write that the system loses. */
  readonly fd: number
  /**
   * Before the 1,023 blocks of a region are read or written. Rejects with the system's error, or
   * with a `RangeError` for more than 4,096 regions.
   *
   * @returns their sums: whoever writes makes them right before `end`
   */
  pin(region: number, use: 'read' | 'write'): Promise<Uint32Array>
  /** Once, when nothing is under way. After a failed flush, all flushes of the volume fail. */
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
    end: async ({ hasFlushFailed }) => {
      if (hasFlushFailed) fail()
      for (const region of written) store.endWrite(region)
      store.release(used)
      await file.close().catch(fail)
    },
  }
}
