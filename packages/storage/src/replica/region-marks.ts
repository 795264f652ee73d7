import type { FileHandle } from 'node:fs/promises'
import { createWholeFile, openPrivateFile, readAll, writeAll } from '@mycelium/disk'
import { checkType } from '@mycelium/interface/arguments'
import { REGION_BYTES } from '../core/disk-history/disk-history.ts'
import { DiskMap, type Refusal } from '../core/disk-history/disk-map.ts'

/**
 * A write-intent bitmap: the regions of a disk that may hold data no other host has. A region is
 * marked durably before the guest writes there. A crash during an update leaves a mix of old and
 * new marks, and both are valid.
 */
export class RegionMarks {
  readonly #file: FileHandle
  #map: DiskMap
  #running: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  private constructor(file: FileHandle, map: DiskMap) {
    this.#file = file
    this.#map = map
  }

  /**
   * Opens or creates the file.
   * @throws a `Refused` if the file belongs to a larger disk
   */
  static async open(path: string, sizeBytes: number, Refused: Refusal): Promise<RegionMarks> {
    checkType('path', path, 'string')
    checkType('sizeBytes', sizeBytes, 'number')
    checkType('Refused', Refused, 'function')
    const none = new DiskMap(sizeBytes, REGION_BYTES)
    const file =
      (await openPrivateFile(path, { access: 'write-through' })) ??
      (await createWholeFile(path, none.bytes, { isWriteThrough: true }))
    try {
      const bytes = new Uint8Array(none.bytes.length)
      await readAll(file, bytes, 0)
      return new RegionMarks(file, DiskMap.decode(bytes, sizeBytes, REGION_BYTES, Refused))
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** The regions that are marked, and stay marked until the next change. */
  get map(): DiskMap {
    return this.#map
  }

  /**
   * Marks exactly these regions, durably once it resolves. Calls made during another are batched.
   *
   * @param regions - called when no other change is running; it gives up ownership of the map
   */
  async change(regions: () => DiskMap): Promise<void> {
    checkType('regions', regions, 'function')
    this.#next ??= this.#running.then(async () => {
      this.#next = undefined
      const wanted = regions()
      // Until the write completes, only the marks in both the old and the new map are certain.
      this.#map.keep(wanted)
      await writeAll(this.#file, wanted.bytes, 0)
      this.#map = wanted
    })
    const done = this.#next
    this.#running = done.catch(() => {})
    await done
  }

  async close(): Promise<void> {
    await this.#running
    await this.#file.close()
  }
}
