import { Serial } from '@mycelium/interface/serial'
import { isSealed, LOST, sealOf, sumOf, type SumPage, UNTOUCHED, DIRTY } from './block-sums.ts'
import { BLOCK_BYTES, PAGE_BYTES, REGION_BLOCKS, REGION_BYTES, REGIONS_MAX } from './constants.ts'
import { SharedSync } from './shared-sync.ts'
import type { StoredFile } from './stored-file.ts'

/** The cached checksums of a region, which are always current. */
export interface Region {
  readonly index: number
  readonly page: SumPage
  /** True if the region is durably marked dirty. Only then may its blocks be written. */
  isMarkedDirty: boolean
  /** The number of operations that pin the region in memory. */
  usersCount: number
  /** The number of current writers, and of all writes so far. */
  writersCount: number
  writesCount: number
  /** Whether it was used since the last eviction scan, and written since the last save scan. */
  isUsed: boolean
  isWritten: boolean
  /** The write of its seal or of its dirty mark, while that is in progress. */
  sealing: Promise<void> | undefined
  marking: Promise<void> | undefined
}

export interface SumStoreInit {
  readonly image: StoredFile
  readonly sums: StoredFile
  /** Makes the image durable. */
  readonly syncImage: () => Promise<void>
  /** The number of leading regions that held data before the volume had checksums. */
  readonly foreignRegions: number
  /** @default REGIONS_MAX */
  readonly regionsMax?: number
}

const DIRTY_SEAL = new Uint8Array(Uint32Array.of(DIRTY).buffer)

/** The share of a full cache that is evicted at once, so that not every load has to scan. */
const ROOM_SHARE = 1 / 8

/** What `peek` returns for a region that was never written. Nobody may change it. */
export const EMPTY_PAGE: SumPage = new Uint32Array(REGION_BLOCKS + 1)

const bytesOf = (page: SumPage): Uint8Array => new Uint8Array(page.buffer)

/**
 * The checksums of all blocks. They are computed on writes and verified on reads in memory, and
 * saved later. So that a block with an unsaved checksum never looks damaged, a region is marked
 * dirty on disk before it is written. Once quiet it is sealed again: first its blocks are made
 * durable, then its checksums, and then the seal is written. After a crash, the checksums of dirty
 * regions are recomputed from the data on disk.
 */
export class SumStore {
  readonly #init: SumStoreInit
  readonly #regionsMax: number
  readonly #syncSums: SharedSync
  readonly #regions = new Map<number, Region>()
  readonly #loading = new Map<number, Promise<void>>()
  readonly #summing = new Serial()
  #makingRoom: Promise<void> | undefined
  readonly #saving = new Serial()

  constructor(init: SumStoreInit) {
    this.#init = init
    this.#regionsMax = init.regionsMax ?? REGIONS_MAX
    this.#syncSums = new SharedSync(() => init.sums.sync())
  }

  /** Loads and pins the regions from `first` to `last`. The caller must release them. */
  async use(first: number, last: number): Promise<readonly Region[]> {
    const regions: Region[] = []
    try {
      for (let index = first; index <= last; index++) {
        let region = this.#regions.get(index)
        while (region === undefined) {
          await this.#load(index)
          region = this.#regions.get(index) // it may have been evicted again
        }
        region.usersCount++
        region.isUsed = true
        regions.push(region)
      }
      return regions
    } catch (error) {
      this.release(regions)
      throw error
    }
  }

  release(regions: readonly Region[]): void {
    for (const region of regions) region.usersCount--
  }

  /** Marks a region dirty before its blocks are written. Call {@link endWrite} afterwards. */
  async beginWrite(region: Region): Promise<void> {
    region.writersCount++
    region.writesCount++
    region.isWritten = true
    while (!region.isMarkedDirty) {
      region.marking ??= this.#mark(region).finally(() => (region.marking = undefined))
      await region.marking
    }
  }

  endWrite(region: Region): void {
    region.writersCount--
  }

  async #mark(region: Region): Promise<void> {
    await region.sealing?.catch(() => {}) // the mark must land after any seal in flight
    await this.#init.sums.write(DIRTY_SEAL, region.index * PAGE_BYTES)
    await this.#syncSums.run()
    region.isMarkedDirty = true
  }

  #load(index: number): Promise<void> {
    const loading =
      this.#loading.get(index) ??
      Promise.resolve()
        .then(() => this.#read(index))
        .finally(() => this.#loading.delete(index))
    this.#loading.set(index, loading)
    return loading
  }

  async #read(index: number): Promise<void> {
    // If all regions are pinned, the cache grows, but only by what operations have pinned.
    if (this.#regions.size + this.#loading.size > this.#regionsMax) {
      this.#makingRoom ??= this.#makeRoom().finally(() => (this.#makingRoom = undefined))
      await this.#makingRoom
    }
    const page = await this.#readPage(index)
    const isMarkedDirty = this.#isStale(index, page)
    if (isMarkedDirty) await this.#recompute(index, page)
    else if (!isSealed(page)) page.fill(LOST, 1)
    this.#regions.set(index, {
      index,
      page,
      isMarkedDirty,
      usersCount: 0,
      writersCount: 0,
      writesCount: 0,
      isUsed: true,
      isWritten: false,
      sealing: undefined,
      marking: undefined,
    })
  }

  /**
   * Returns the checksums of consecutive regions without caching them. It reads the file once.
   *
   * @returns `undefined` for a region whose checksums could only be found by reading its blocks
   */
  async peek(first: number, count: number): Promise<(SumPage | undefined)[]> {
    const indexes = Array.from({ length: count }, (_, at) => first + at)
    const cached = indexes.map((index) => this.#regions.get(index)?.page)
    if (!cached.includes(undefined)) return cached
    const bytes = new Uint8Array(count * PAGE_BYTES)
    await this.#init.sums.read(bytes, first * PAGE_BYTES)
    return indexes.map((index, at) => {
      const page = new Uint32Array(bytes.buffer, at * PAGE_BYTES, EMPTY_PAGE.length)
      if (cached[at] || this.#isStale(index, page)) return cached[at]
      const stored = bytes.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES)
      if (Buffer.compare(stored, bytesOf(EMPTY_PAGE)) === 0) return EMPTY_PAGE
      return isSealed(page) ? page : undefined
    })
  }

  async #readPage(index: number): Promise<SumPage> {
    const page = new Uint32Array(PAGE_BYTES / Uint32Array.BYTES_PER_ELEMENT)
    await this.#init.sums.read(bytesOf(page), index * PAGE_BYTES)
    return page
  }

  /** Returns true if the checksums on disk do not describe the blocks. */
  #isStale(index: number, page: SumPage): boolean {
    return page[0] === DIRTY || (page[0] === UNTOUCHED && index < this.#init.foreignRegions)
  }

  /**
   * Recomputes a region's checksums. Regions take turns, since each needs a buffer for all blocks.
   */
  #recompute(index: number, page: SumPage): Promise<void> {
    return this.#summing.run(async () => {
      const blocks = new Uint8Array(REGION_BYTES)
      await this.#init.image.read(blocks, index * REGION_BYTES)
      for (let at = 0; at < REGION_BLOCKS; at++) {
        const block = blocks.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES)
        page[at + 1] = sumOf(block)
      }
    })
  }

  /** Evicts regions that were not used recently, and first saves their checksums if necessary. */
  async #makeRoom(): Promise<void> {
    const wanted = Math.ceil(this.#regionsMax * ROOM_SHARE)
    if (this.#evict(wanted) > 0) return
    const idle = [...this.#regions.values()].filter(({ usersCount }) => usersCount === 0)
    await this.save(idle.slice(0, wanted))
    this.#evict(wanted)
  }

  /** Evicts clean, unpinned regions, preferring those unused since the last scan. */
  #evict(countMax: number): number {
    const idle = [...this.#regions.values()].filter(
      ({ isMarkedDirty, usersCount, sealing }) =>
        !isMarkedDirty && usersCount === 0 && sealing === undefined,
    )
    const unused = idle.filter(({ isUsed }) => !isUsed)
    for (const region of idle) region.isUsed = false
    const gone = (unused.length > 0 ? unused : idle).slice(0, countMax)
    for (const { index } of gone) this.#regions.delete(index)
    return gone.length
  }

  /** Saves the checksums of regions that were not written since the last call. */
  async saveQuiet(): Promise<void> {
    const quiet: Region[] = []
    for (const region of this.#regions.values()) {
      if (region.isMarkedDirty && !region.isWritten) quiet.push(region)
      region.isWritten = false
    }
    await this.save(quiet)
  }

  /** Saves the checksums of all regions that have no writer. */
  saveAll(): Promise<void> {
    return this.save([...this.#regions.values()])
  }

  save(regions: readonly Region[]): Promise<void> {
    return this.#saving.run(() => this.#save(regions))
  }

  async #save(regions: readonly Region[]): Promise<void> {
    const idle = regions
      .filter(({ isMarkedDirty, writersCount }) => isMarkedDirty && writersCount === 0)
      .map((region) => ({ region, writesCount: region.writesCount }))
    if (idle.length === 0) return
    await this.#init.syncImage()
    for (const { region } of idle) {
      const sums = bytesOf(region.page).subarray(DIRTY_SEAL.length)
      await this.#init.sums.write(sums, region.index * PAGE_BYTES + DIRTY_SEAL.length)
    }
    await this.#syncSums.run()
    const sealed = idle.filter(({ region, writesCount }) => region.writesCount === writesCount)
    await Promise.all(sealed.map(({ region }) => this.#seal(region)))
  }

  /** Writes the seal without flushing. That is safe, because a lost seal leaves the dirty mark. */
  #seal(region: Region): Promise<void> {
    region.isMarkedDirty = false
    const seal = (region.page[0] = sealOf(region.page))
    const bytes = new Uint8Array(Uint32Array.of(seal).buffer)
    region.sealing = this.#init.sums
      .write(bytes, region.index * PAGE_BYTES)
      .finally(() => (region.sealing = undefined))
    return region.sealing
  }
}
