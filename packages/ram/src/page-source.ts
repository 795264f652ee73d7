import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import type {
  EncodedChunk,
  EncodingCounts,
  NativeSource,
  NativeTracker,
  RamAddon,
} from './addon.ts'
import { CHUNK_BYTES_MAX } from './constants.ts'
import { unite } from './core/page-set.ts'
import { MemoryError, RamClosedError } from './errors.ts'
import type { PrimaryConfig } from './primary-config.ts'
import type { EncodedBytes, EncodingStats, TrackerInfo } from './primary-types.ts'
import type { Region } from './region-types.ts'
import { nativeOf } from './region.ts'

interface Native {
  readonly tracker: NativeTracker
  readonly source: NativeSource
}

interface Encoding {
  readonly chunks: readonly EncodedChunk[]
  readonly changed: Uint8Array
  /** The number of pages. One that was encoded ahead and captured again counts twice. */
  readonly dirtyPages: number
  readonly root: bigint
}

/**
 * Wraps the addon's tracker and source for one region. They allow one call at a time, so calls are
 * queued here. System errors become {@link MemoryError}.
 */
export class PageSource {
  readonly #addon: RamAddon
  readonly #region: Region
  readonly #config: PrimaryConfig
  readonly #work = new Serial()
  /** If true, pages that would be sent raw are compressed with lz4 where that helps. */
  isLz4 = false
  #native: Native | undefined
  #opening: Promise<void> | undefined
  #isClosed = false
  #pages: EncodingStats = { zero: 0, equal: 0, words: 0, raw: 0, lz4: 0 }
  #encodedBytes: EncodedBytes = { zero: 0, words: 0, raw: 0, lz4: 0 }
  #stagedPages = 0
  /** The first part of the next encoding. The shadow has its pages already. */
  #ahead: Encoding | undefined

  constructor(addon: RamAddon, region: Region, config: PrimaryConfig) {
    nativeOf(region)
    this.#addon = addon
    this.#region = region
    this.#config = config
  }

  /** The running totals by encoding. */
  get counts(): { readonly pages: EncodingStats; readonly encodedBytes: EncodedBytes } {
    return { pages: this.#pages, encodedBytes: this.#encodedBytes }
  }

  /** The number of pages that are staged or encoded ahead. */
  get stagedPages(): number {
    return this.#stagedPages + (this.#ahead?.dirtyPages ?? 0)
  }

  get tracker(): TrackerInfo {
    const { tier, rejected } = this.#opened.tracker
    return { tier, rejected }
  }

  /** @throws {RamClosedError} if the source is not open */
  get #opened(): Native {
    if (this.#isClosed) throw new RamClosedError('the primary is stopped')
    if (this.#native === undefined) throw new RamClosedError('the primary is not started')
    return this.#native
  }

  /** @throws {RamClosedError} if the source is not open */
  checkOpen(): void {
    void this.#opened
  }

  /** Opens the tracker and sets the shadow. A second call waits for the first. */
  open(): Promise<void> {
    if (this.#isClosed) return Promise.reject(new RamClosedError('the primary is stopped'))
    this.#opening ??= this.#work.run(() => this.#open())
    return this.#opening
  }

  async #open(): Promise<void> {
    let tracker: NativeTracker | undefined
    let source: NativeSource | undefined
    try {
      const memory = nativeOf(this.#region)
      const { tier, writer, mayBlock, copiedPart, base } = this.#config
      tracker = await this.#addon.openTracker(memory, { ...writer, ...(tier && { tier }) })
      source = this.#addon.createSource(memory, tracker, {
        mayBlock,
        ...(copiedPart !== undefined && { copiedPart }),
      })
      if (!this.#isClosed) await source.seed(base?.hashes)
      if (!this.#isClosed && base && source.root !== base.version.root) {
        throw new RangeError('base.hashes are not those of base.version')
      }
    } catch (cause) {
      this.#isClosed = true
      source?.close()
      tracker?.close()
      throw new MemoryError(`the region cannot be tracked: ${messageOf(cause)}`, { cause })
    }
    if (this.#isClosed) {
      source.close()
      tracker.close()
      throw new RamClosedError('the primary was stopped while it started')
    }
    this.#native = { tracker, source }
  }

  /** Waits for running calls, then frees the native objects. It is idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#work.run(async () => {
      this.#native?.source.close()
      this.#native?.tracker.close()
      this.#native = undefined
    })
  }

  /** Copies the dirty pages to the staging area, and resolves to their number. */
  capture(): Promise<number> {
    return this.#guarded(async ({ source }) => {
      const pages = await source.capture()
      this.#stagedPages = source.stagedPages()
      return pages
    })
  }

  /** Hashes every page of the live region. */
  hashRegion(): Promise<Uint8Array> {
    return this.#guarded(() => this.#region.hashPages())
  }

  /** Resolves to the number of pages that the next encoding has so far. It copies none. */
  countDirty(): Promise<number> {
    return this.#guarded(
      async ({ source }) => (await source.countDirty()) + (this.#ahead?.dirtyPages ?? 0),
    )
  }

  /** Encodes the captured pages as deltas against the shadow, and updates the shadow. */
  encode(): Promise<Encoding> {
    return this.#guarded(async ({ source }) => {
      const encoding = await this.#encode(source)
      this.#ahead = undefined
      return encoding
    })
  }

  /** Captures and encodes the dirty pages, and keeps the result for {@link encode}. */
  encodeAhead(): Promise<void> {
    return this.#guarded(async ({ source }) => {
      await source.capture()
      this.#ahead = await this.#encode(source)
    })
  }

  async #encode(source: NativeSource): Promise<Encoding> {
    const options = { lz4: this.isLz4, chunkBytesMax: CHUNK_BYTES_MAX }
    const dirtyPages = source.stagedPages()
    const { chunks, changed, counts, root } = await source.encode(options)
    this.#stagedPages = 0
    this.#count(counts)
    const ahead = this.#ahead
    if (ahead === undefined) return { chunks, changed, dirtyPages, root }
    unite(changed, ahead.changed)
    const all = { chunks: [...ahead.chunks, ...chunks], dirtyPages: ahead.dirtyPages + dirtyPages }
    return { ...all, changed, root }
  }

  /** Updates the shadow with the dirty pages, without encoding chunks. */
  absorb(): ReturnType<NativeSource['absorb']> {
    return this.#guarded(async ({ source }) => {
      const absorbed = await source.absorb()
      this.#stagedPages = 0
      return absorbed
    })
  }

  /** Frees what was not needed since the last call. It never rejects. */
  async trim(): Promise<void> {
    // A failure leaves the source as it was, and the next capture reports a closed one.
    await this.#guarded(({ source }) => source.trim()).catch(() => {})
  }

  /** Frees the room that is kept for the next large checkpoint. It never rejects. */
  async freeBuffers(): Promise<void> {
    await this.#guarded(({ source }) => source.freeBuffers()).catch(() => {})
  }

  /** Pins `pages` and all changed pages at the content of the next checkpoint. */
  hold(pages: Uint8Array): Promise<void> {
    return this.#guarded(({ source }) => {
      const all = pages.slice()
      if (this.#ahead) unite(all, this.#ahead.changed)
      return source.hold(all)
    })
  }

  /** Encodes as many full pages of `pages` as fit in one chunk. */
  async encodeShadow(pages: Uint8Array): Promise<{
    readonly chunk?: EncodedChunk
    readonly left: Uint8Array
  }> {
    const options = { lz4: this.isLz4, chunkBytesMax: CHUNK_BYTES_MAX }
    const encoding = await this.#guarded(({ source }) => source.encodeShadow(pages, options))
    this.#count(encoding.counts)
    return encoding
  }

  /** Returns the shadow's non-zero pages. */
  shadowPages(): Promise<Uint8Array> {
    return this.#guarded(async ({ source }) => source.shadowPages())
  }

  shadowHashes(): Promise<Uint8Array> {
    return this.#guarded(async ({ source }) => source.shadowHashes())
  }

  #guarded<T>(work: (native: Native) => Promise<T>): Promise<T> {
    return this.#work.run(async () => {
      const native = this.#opened
      try {
        return await work(native)
      } catch (cause) {
        throw new MemoryError(`the region cannot be read: ${messageOf(cause)}`, { cause })
      }
    })
  }

  #count({ bytes, ...pages }: EncodingCounts): void {
    const equal = this.#pages.equal + pages.equal
    this.#pages = { ...sumOf(this.#pages, pages), equal }
    this.#encodedBytes = sumOf(this.#encodedBytes, bytes)
  }
}

/** Adds two sets of counts by encoding. */
function sumOf(one: EncodedBytes, other: EncodedBytes): EncodedBytes {
  return {
    zero: one.zero + other.zero,
    words: one.words + other.words,
    raw: one.raw + other.raw,
    lz4: one.lz4 + other.lz4,
  }
}
