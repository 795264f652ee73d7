import { isSealed, LOST, sealOf, sumOf, type SumPage, UNTOUCHED, VOID } from './block-sums.ts'
import { BLOCK_BYTES, PAGE_BYTES, REGION_BLOCKS, REGION_BYTES, REGIONS_MAX } from './constants.ts'
import { SharedSync } from './shared-sync.ts'
import type { StoredFile } from './stored-file.ts'

/** The sums of a region in memory, which are right as long as they are there. */
export interface Region {
  readonly index: number
  readonly page: SumPage
  /** The disk knows that its sums say nothing: only then may its blocks be written to. */
  isMarked: boolean
  /** Operations that use it: it stays in memory. */
  usersCount: number
  /** Those of them that write, and how many did so far. */
  writersCount: number
  writesCount: number
  /** Since the last look for regions that can go, or whose sums can be saved. */
  isUsed: boolean
  isWritten: boolean
  /** What is being written about it: its last seal, or its mark. */
  sealing: Promise<void> | undefined
  marking: Promise<void> | undefined
}

export interface SumStoreInit {
  readonly image: StoredFile
  readonly sums: StoredFile
  /** Makes the image durable. */
  readonly syncImage: () => Promise<void>
  /** So many regions held something before there were sums. */
  readonly foreignRegions: number
  /** @default REGIONS_MAX */
  readonly regionsMax?: number
}

const VOID_SEAL = new Uint8Array(Uint32Array.of(VOID).buffer)

/** A part of what is full goes at once, so that not each newcomer has to look. */
const ROOM_SHARE = 1 / 8

const bytesOf = (page: SumPage): Uint8Array => new Uint8Array(page.buffer)

/**
 * The sums of all blocks. They are computed when blocks are written and checked when these are
 * read, in memory; the disk has them later. So that nobody takes a block whose sum is not there yet
 * for a damaged one, a region is marked on disk before it is written to, and sealed again when it
 * has been quiet: its blocks are durable, then its sums, then the seal over these. What a crash
 * leaves marked is summed anew as it is found.
 */
export class SumStore {
  readonly #init: SumStoreInit
  readonly #regionsMax: number
  readonly #syncSums: SharedSync
  readonly #regions = new Map<number, Region>()
  readonly #loading = new Map<number, Promise<void>>()
  #summing: Promise<void> = Promise.resolve()
  #makingRoom: Promise<void> | undefined
  #saving: Promise<void> = Promise.resolve()

  constructor(init: SumStoreInit) {
    this.#init = init
    this.#regionsMax = init.regionsMax ?? REGIONS_MAX
    this.#syncSums = new SharedSync(() => init.sums.sync())
  }

  /** The regions from `first` to `last`, for one operation, which gives them back. */
  async use(first: number, last: number): Promise<readonly Region[]> {
    const regions: Region[] = []
    try {
      for (let index = first; index <= last; index++) {
        let region = this.#regions.get(index)
        while (region === undefined) {
          await this.#load(index)
          region = this.#regions.get(index) // gone again, if there was no room for it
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

  /** Before blocks of a region are written to; {@link endWrite} follows. */
  async beginWrite(region: Region): Promise<void> {
    region.writersCount++
    region.writesCount++
    region.isWritten = true
    while (!region.isMarked) {
      region.marking ??= this.#mark(region).finally(() => (region.marking = undefined))
      await region.marking
    }
  }

  endWrite(region: Region): void {
    region.writersCount--
  }

  async #mark(region: Region): Promise<void> {
    await region.sealing?.catch(() => {}) // the mark takes the place of the seal, or of none
    await this.#init.sums.write(VOID_SEAL, region.index * PAGE_BYTES)
    await this.#syncSums.run()
    region.isMarked = true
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
    // If all are in use there will be more of them: at most as many as operations use.
    if (this.#regions.size + this.#loading.size > this.#regionsMax) {
      this.#makingRoom ??= this.#makeRoom().finally(() => (this.#makingRoom = undefined))
      await this.#makingRoom
    }
    const page = await this.#readPage(index)
    const isMarked = this.#isVoid(index, page)
    if (isMarked) await this.#sumAnew(index, page)
    else if (!isSealed(page)) page.fill(LOST, 1)
    this.#regions.set(index, {
      index,
      page,
      isMarked,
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
   * The sums of a region that is only looked at.
   *
   * @returns `undefined`: to know them, all of its blocks would have to be read
   */
  async look(index: number): Promise<SumPage | undefined> {
    const region = this.#regions.get(index)
    if (region !== undefined) return region.page
    const page = await this.#readPage(index)
    return this.#isVoid(index, page) || !isSealed(page) ? undefined : page
  }

  async #readPage(index: number): Promise<SumPage> {
    const page = new Uint32Array(PAGE_BYTES / Uint32Array.BYTES_PER_ELEMENT)
    await this.#init.sums.read(bytesOf(page), index * PAGE_BYTES)
    return page
  }

  /** Whether the sums on disk say nothing about the blocks. */
  #isVoid(index: number, page: SumPage): boolean {
    return page[0] === VOID || (page[0] === UNTOUCHED && index < this.#init.foreignRegions)
  }

  /** One region at a time: each takes memory for all of its blocks. */
  #sumAnew(index: number, page: SumPage): Promise<void> {
    const summing = this.#summing.then(async () => {
      const blocks = new Uint8Array(REGION_BYTES)
      await this.#init.image.read(blocks, index * REGION_BYTES)
      for (let at = 0; at < REGION_BLOCKS; at++) {
        const block = blocks.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES)
        page[at + 1] = sumOf(block)
      }
    })
    this.#summing = summing.catch(() => {})
    return summing
  }

  /** Forgets regions that nobody used for a while; if need be, their sums are saved before. */
  async #makeRoom(): Promise<void> {
    const wanted = Math.ceil(this.#regionsMax * ROOM_SHARE)
    if (this.#forget(wanted) > 0) return
    const idle = [...this.#regions.values()].filter(({ usersCount }) => usersCount === 0)
    await this.save(idle.slice(0, wanted))
    this.#forget(wanted)
  }

  /** Of those that can go, the ones that were used since the last look stay if others do. */
  #forget(countMax: number): number {
    const idle = [...this.#regions.values()].filter(
      ({ isMarked, usersCount, sealing }) => !isMarked && usersCount === 0 && sealing === undefined,
    )
    const unused = idle.filter(({ isUsed }) => !isUsed)
    for (const region of idle) region.isUsed = false
    const gone = (unused.length > 0 ? unused : idle).slice(0, countMax)
    for (const { index } of gone) this.#regions.delete(index)
    return gone.length
  }

  /** Saves the sums of regions that were not written to since the last call. */
  async saveQuiet(): Promise<void> {
    const quiet: Region[] = []
    for (const region of this.#regions.values()) {
      if (region.isMarked && !region.isWritten) quiet.push(region)
      region.isWritten = false
    }
    await this.save(quiet)
  }

  /** Saves the sums of all regions that nobody writes to. */
  saveAll(): Promise<void> {
    return this.save([...this.#regions.values()])
  }

  save(regions: readonly Region[]): Promise<void> {
    const saving = this.#saving.then(() => this.#save(regions))
    this.#saving = saving.catch(() => {})
    return saving
  }

  async #save(regions: readonly Region[]): Promise<void> {
    const idle = regions
      .filter(({ isMarked, writersCount }) => isMarked && writersCount === 0)
      .map((region) => ({ region, writesCount: region.writesCount }))
    if (idle.length === 0) return
    await this.#init.syncImage()
    for (const { region } of idle) {
      const sums = bytesOf(region.page).subarray(VOID_SEAL.length)
      await this.#init.sums.write(sums, region.index * PAGE_BYTES + VOID_SEAL.length)
    }
    await this.#syncSums.run()
    const sealed = idle.filter(({ region, writesCount }) => region.writesCount === writesCount)
    await Promise.all(sealed.map(({ region }) => this.#seal(region)))
  }

  /** Not durable, which does no harm: the mark is there until the seal is. */
  #seal(region: Region): Promise<void> {
    region.isMarked = false
    const seal = (region.page[0] = sealOf(region.page))
    const bytes = new Uint8Array(Uint32Array.of(seal).buffer)
    region.sealing = this.#init.sums
      .write(bytes, region.index * PAGE_BYTES)
      .finally(() => (region.sealing = undefined))
    return region.sealing
  }
}
