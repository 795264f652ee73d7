import type { FileHandle } from 'node:fs/promises'
import { createWholeFile, openPrivateFile, readAll, writeAll } from '@mycelium/disk'
import { REGION_BYTES } from './core/disk-history.ts'
import { DiskMap, type Refusal } from './core/disk-map.ts'

/**
 * Regions of a disk that may hold what no other host has: marked, durably, before the guest writes
 * there. A crash in the middle of a change leaves old and new marks mixed, and both are right.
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

  /** @throws a `Refused`: the file is that of a larger disk */
  static async open(path: string, sizeBytes: number, Refused: Refusal): Promise<RegionMarks> {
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

  /** What is marked, and will be until the next change. */
  get map(): DiskMap {
    return this.#map
  }

  /**
   * Marks these regions and no others, durably when it resolves. Calls that come while another one
   * is at work are done together.
   *
   * @param regions - called when nothing else is changed; the map is the caller's no longer
   */
  async change(regions: () => DiskMap): Promise<void> {
    this.#next ??= this.#running.then(async () => {
      this.#next = undefined
      const wanted = regions()
      // Until it is certain what is in the file, only what was there and stays counts.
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
