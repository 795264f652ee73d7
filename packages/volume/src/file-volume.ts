import {
  type AbortOptions,
  type BlockVolume,
  type Bytes,
  checkBlockOptions,
  checkBlockRange,
  type FencingEpoch,
  type FencingLease,
  VOLUME_EXTENTS_MAX,
  VolumeClosedError,
  VolumeCorruptError,
  VolumeFencedError,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { Serial } from '@mycelium/interface/serial'
import { matchesSum, HOLE, LOST, sumOf, ZERO } from './block-sums.ts'
import {
  BLOCK_BYTES,
  EXTENT_REGIONS_MAX,
  HOLE_BYTES_MIN,
  PEEKED_REGIONS_MAX,
  QUIET_MS,
  REGION_BLOCKS,
  SPAN_REGIONS_MAX,
} from './constants.ts'
import { createImageLoan, type ImageLoan } from './image-loan.ts'
import { RangeQueue } from './range-queue.ts'
import { SharedSync } from './shared-sync.ts'
import { regionOf, Span } from './span.ts'
import type { StoredFile } from './stored-file.ts'
import { EMPTY_PAGE, SumStore } from './sum-store.ts'
import { volumeErrorOf } from './volume-error.ts'

/** The authority to write: a {@link FencingLease}, or any object with an epoch. */
export type VolumeWriter = Pick<FencingLease, 'epoch'> & Partial<Pick<FencingLease, 'lost'>>

export interface FileVolumeInit {
  readonly id: string
  /** The raw image, which holds only the blocks. */
  readonly image: StoredFile
  readonly sums: StoredFile
  readonly sizeBytes: number
  /** The number of leading regions that held data before the volume had checksums. */
  readonly foreignRegions: number
  /** The writer, or `undefined` for a read-only volume. */
  readonly writer: VolumeWriter | undefined
  /** Called once, when the files are closed. */
  readonly release: () => Promise<void>
  /** @default QUIET_MS */
  readonly quietMs?: number
  /** @default REGIONS_MAX */
  readonly regionsMax?: number
}

type WriteOptions = AbortOptions & { readonly fua?: boolean }
type Blocks = readonly [start: number, end: number]

const ZEROES = new Uint8Array(HOLE_BYTES_MIN)

/** A volume stored in one file, with a checksum of each block in another. */
export class FileVolume implements BlockVolume {
  readonly id: string
  readonly blockBytes: number = BLOCK_BYTES
  readonly writer?: FencingEpoch
  readonly #init: FileVolumeInit
  readonly #image: StoredFile
  readonly #sync: SharedSync
  readonly #store: SumStore
  /** Keeps readers out of blocks that are being written, whose checksums are not yet correct. */
  readonly #blocks = new RangeQueue()
  readonly #saving: NodeJS.Timeout
  #sizeBytes: number
  readonly #resizing = new Serial()
  #inFlight = 0
  #onIdle: (() => void) | undefined
  #closing: Promise<void> | undefined

  constructor(init: FileVolumeInit) {
    this.id = init.id
    if (init.writer !== undefined) this.writer = init.writer.epoch
    this.#init = init
    this.#image = init.image
    this.#sizeBytes = init.sizeBytes
    this.#sync = new SharedSync(() => init.image.sync())
    this.#store = new SumStore({ ...init, syncImage: () => this.#sync.run() })
    this.#saving = setInterval(() => {
      // An error here recurs in the next write or flush, which reports it.
      if (init.writer !== undefined) this.#store.saveQuiet().catch(() => {})
    }, init.quietMs ?? QUIET_MS)
    this.#saving.unref()
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  async read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    checkType('target', target, 'bytes')
    await this.#run(options, false, async () => {
      const range = this.#blocksOf(offset, target.length)
      await this.#blocks.run(range, false, () =>
        this.#inSpans(range, async (span, start, end) => {
          const from = start * BLOCK_BYTES - offset
          const part = target.subarray(from, from + (end - start) * BLOCK_BYTES)
          await this.#image.read(part, start * BLOCK_BYTES)
          const damaged = firstDamaged(span, start, part)
          if (damaged === undefined) return
          target.fill(0)
          throw new VolumeCorruptError(this.id, damaged * BLOCK_BYTES)
        }),
      )
    })
  }

  async write(offset: number, source: Bytes, options?: WriteOptions): Promise<void> {
    checkType('source', source, 'bytes|iterable')
    const bytes = source instanceof Uint8Array ? source : Buffer.concat([...source])
    await this.#run(options, true, async () => {
      const range = this.#blocksOf(offset, bytes.length)
      await this.#blocks.run(range, true, () =>
        this.#inSpans(range, (span, start, end) => {
          const from = start * BLOCK_BYTES - offset
          const part = bytes.subarray(from, from + (end - start) * BLOCK_BYTES)
          return this.#change(span, [start, end], part, async () => {
            const written = this.#image.write(part, start * BLOCK_BYTES)
            setSums(span, start, part)
            await written
          })
        }),
      )
      if (options?.fua === true) await this.#sync.run()
    })
  }

  async flush(options?: AbortOptions): Promise<void> {
    // A read-only volume has nothing to flush.
    await this.#run(options, this.writer !== undefined, async () => {
      if (this.writer !== undefined) await this.#sync.run()
    })
  }

  async writeZeroes(
    offset: number,
    length: number,
    options?: WriteOptions & { readonly unmap?: boolean },
  ): Promise<void> {
    const mayUnmap = options?.unmap ?? true
    await this.#run(options, true, async () => {
      await this.#empty(
        this.#blocksOf(offset, length),
        (sum) => !mayUnmap || (sum !== HOLE && sum !== ZERO),
        async (span, [start, end]) => {
          if (mayUnmap && (await this.#punch(span, [start, end]))) return
          for (let at = start; at < end; at += ZEROES.length / BLOCK_BYTES) {
            const part = ZEROES.subarray(0, (end - at) * BLOCK_BYTES)
            await this.#image.write(part, at * BLOCK_BYTES)
          }
          for (let at = start; at < end; at++) span.set(at, ZERO)
        },
      )
      if (options?.fua === true) await this.#sync.run()
    })
  }

  async discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    await this.#run(options, true, () =>
      this.#empty(
        this.#blocksOf(offset, length),
        (sum) => sum !== HOLE,
        async (span, run) => void (await this.#punch(span, run)),
        HOLE_BYTES_MIN,
      ),
    )
  }

  async extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): ReturnType<BlockVolume['extents']> {
    return await this.#run(options, false, async () => {
      const [start, end] = this.#blocksOf(offset, length)
      const last = Math.min(end, (regionOf(start) + EXTENT_REGIONS_MAX) * REGION_BLOCKS)
      const entries: { length: number; kind: 'data' | 'zero' | 'hole' }[] = []
      const add = (blocks: number, kind: 'data' | 'zero' | 'hole'): void => {
        const entry = entries.at(-1)
        if (entry?.kind === kind) entry.length += blocks * BLOCK_BYTES
        else entries.push({ length: blocks * BLOCK_BYTES, kind })
      }
      for (let at = start; at < last && entries.length <= VOLUME_EXTENTS_MAX;) {
        const count = Math.min(PEEKED_REGIONS_MAX, regionOf(last - 1) - regionOf(at) + 1)
        for (const page of await this.#store.peek(regionOf(at), count)) {
          const next = Math.min(last, (regionOf(at) + 1) * REGION_BLOCKS)
          if (page === undefined || page === EMPTY_PAGE) add(next - at, page ? 'hole' : 'data')
          else for (; at < next; at++) add(1, kindOf(page[1 + (at % REGION_BLOCKS)]))
          at = next
          if (entries.length > VOLUME_EXTENTS_MAX) break
        }
      }
      return entries.slice(0, VOLUME_EXTENTS_MAX)
    })
  }

  async resize(sizeBytes: number, options?: AbortOptions): Promise<void> {
    checkType('sizeBytes', sizeBytes, 'number')
    await this.#run(options, true, async () => {
      const resizing = this.#resizing.run(async () => {
        if (!(sizeBytes >= this.#sizeBytes && sizeBytes % BLOCK_BYTES === 0)) {
          throw new RangeError(
            `sizeBytes must be a multiple of ${BLOCK_BYTES} and at least ${this.#sizeBytes}, ` +
              `got ${sizeBytes}`,
          )
        }
        await this.#image.resize(sizeBytes)
        this.#sizeBytes = sizeBytes
      })
      await resizing
    })
  }

  async lend(): Promise<ImageLoan | undefined> {
    return await this.#run(undefined, true, async () => {
      const file = await this.#image.reopen?.()
      // Flush after opening: the new descriptor is not told of write errors reported before.
      await this.#sync.run().catch(async (error: unknown) => {
        await file?.close()
        throw error
      })
      const fail = (): void => this.#sync.fail(new Error('a flush of the lent image has failed'))
      return file && createImageLoan(file, this.#store, fail)
    })
  }

  /** Closes the volume and saves the checksums, so that the next open can trust them. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async close(): Promise<void> {
    await (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    clearInterval(this.#saving)
    if (this.#inFlight > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    try {
      // If saving fails, the regions stay marked dirty and the next open recomputes them.
      if (this.writer !== undefined) await this.#store.saveAll().catch(() => {})
      await Promise.all([this.#image.close(), this.#init.sums.close()])
    } finally {
      await this.#init.release()
    }
  }

  async #run<T>(
    options: AbortOptions | undefined,
    isChange: boolean,
    operation: () => Promise<T>,
  ): Promise<T> {
    checkBlockOptions(options)
    if (this.#closing !== undefined) throw new VolumeClosedError(this.id)
    options?.signal?.throwIfAborted()
    const { writer } = this.#init
    if (isChange && writer === undefined) throw new VolumeReadOnlyError(this.id)
    if (isChange && writer?.lost?.aborted === true) {
      throw new VolumeFencedError(this.id, { cause: writer.lost.reason })
    }
    this.#inFlight++
    try {
      return await operation()
    } catch (error) {
      throw volumeErrorOf(this.id, error)
    } finally {
      if (--this.#inFlight === 0) this.#onIdle?.()
    }
  }

  #blocksOf(offset: number, length: number): Blocks {
    checkBlockRange(this, offset, length)
    return [offset / BLOCK_BYTES, (offset + length) / BLOCK_BYTES]
  }

  /** Runs an operation over a range in spans of at most `SPAN_REGIONS_MAX` regions. */
  async #inSpans(
    [start, end]: Blocks,
    operation: (span: Span, start: number, end: number) => Promise<void>,
  ): Promise<void> {
    for (let at = start; at < end;) {
      const last = Math.min(regionOf(end - 1), regionOf(at) + SPAN_REGIONS_MAX - 1)
      const next = Math.min(end, (last + 1) * REGION_BLOCKS)
      const regions = await this.#store.use(regionOf(at), last)
      try {
        await operation(new Span(regions), at, next)
      } finally {
        this.#store.release(regions)
      }
      at = next
    }
  }

  /**
   * Marks the regions dirty and runs `write`, which writes blocks and sets their checksums.
   *
   * @param bytes - the data that it writes, or `undefined` for zeroes
   */
  async #change(
    span: Span,
    [start, end]: Blocks,
    bytes: Uint8Array | undefined,
    write: () => Promise<void>,
  ): Promise<void> {
    const before: number[] = []
    for (let at = start; at < end; at++) before.push(span.get(at))
    const regions = span.regionsOf(start, end)
    try {
      await Promise.all(regions.map((region) => this.#store.beginWrite(region)))
      try {
        await write()
      } catch (error) {
        // An unknown part was written, so take the checksums from what is on disk now.
        const found = new Uint8Array((end - start) * BLOCK_BYTES)
        await this.#image.read(found, start * BLOCK_BYTES).then(
          () => setSums(span, start, found),
          () => {}, // then nobody else can read them either
        )
        // But a failed repair must not give the damaged block a matching checksum.
        for (const [index, sum] of before.entries()) {
          const wanted = bytes ? blockAt(bytes, index) : blockAt(ZEROES, 0)
          if (sum === LOST || matchesSum(wanted, sum)) span.set(start + index, sum)
        }
        throw error
      }
    } finally {
      for (const region of regions) this.#store.endWrite(region)
    }
  }

  /** Calls `write` for each run of blocks whose checksums pass `isWanted`, if it has `bytesMin`. */
  async #empty(
    range: Blocks,
    isWanted: (sum: number) => boolean,
    write: (span: Span, run: Blocks) => Promise<void>,
    bytesMin = 0,
  ): Promise<void> {
    await this.#blocks.run(range, true, () =>
      this.#inSpans(range, async (span, start, end) => {
        for (const run of span.runs(start, end, isWanted)) {
          if ((run[1] - run[0]) * BLOCK_BYTES < bytesMin) continue
          await this.#change(span, run, undefined, () => write(span, run))
        }
      }),
    )
  }

  /**
   * Punches a hole. Returns false, with no change, if the run is too short or that is unsupported.
   */
  async #punch(span: Span, [start, end]: Blocks): Promise<boolean> {
    const length = (end - start) * BLOCK_BYTES
    if (length < HOLE_BYTES_MIN) return false
    if (!(await this.#image.punchHole(start * BLOCK_BYTES, length))) return false
    for (let at = start; at < end; at++) span.set(at, HOLE)
    return true
  }
}

const kindOf = (sum: number | undefined): 'data' | 'zero' | 'hole' =>
  sum === HOLE ? 'hole' : sum === ZERO ? 'zero' : 'data'

const blockAt = (bytes: Uint8Array, index: number): Uint8Array =>
  bytes.length === BLOCK_BYTES
    ? bytes
    : bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES)

function setSums(span: Span, start: number, bytes: Uint8Array): void {
  for (let index = 0; index < bytes.length / BLOCK_BYTES; index++) {
    span.set(start + index, sumOf(blockAt(bytes, index)))
  }
}

/** Returns the first block that does not match its checksum. */
function firstDamaged(span: Span, start: number, bytes: Uint8Array): number | undefined {
  for (let index = 0; index < bytes.length / BLOCK_BYTES; index++) {
    const block = start + index
    if (!matchesSum(blockAt(bytes, index), span.get(block))) return block
  }
  return undefined
}
