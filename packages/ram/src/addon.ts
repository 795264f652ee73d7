/** The types and the loader of the native addon. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AddonMissingError } from './errors.ts'

/**
 * The JavaScript interface of `native/src/ram`. Methods that return a promise run on libuv's thread
 * pool. Objects keep alive the objects that they were created from. Each object allows one call at
 * a time; a second one rejects with the code `ERR_RAM_BUSY`. System errors carry `code` (`EPERM`,
 * ...) and `syscall`.
 *
 * A page is always {@link RamAddon.pageBytes} (4,096) bytes, whatever the machine's page size. A
 * set of pages is a bitmap in which bit `i % 8` of byte `i / 8` is page `i`.
 */
export interface RamAddon {
  readonly pageBytes: number
  /** The machine's page size. Memory sizes must be multiples of it. */
  readonly hostPageBytes: number
  /**
   * The bytes that {@link NativeSource.encode} reserves for a header at the start of each chunk.
   */
  readonly chunkHeadBytes: number
  /** The instruction set that the codec uses: `avx2`, `neon` or `portable`. */
  readonly codecIsa: string
  /** Returns CLOCK_BOOTTIME in fractional milliseconds. */
  boottimeMs(): number
  /** Collects the exit status of a child process. Returns false while it runs. */
  reapChild(pid: number): boolean
  /** Calls malloc_trim(3) on the thread pool. */
  trimMalloc(): Promise<void>
  /**
   * Creates a zero-filled memfd.
   * @param name - shown in /proc/PID/maps; at most 64 characters
   */
  createMemory(bytes: number, name: string): NativeMemory
  /** Maps the first `bytes` of a file. `fd` is duplicated, so the caller still owns it. */
  adoptMemory(fd: number, bytes: number, writable: boolean): NativeMemory
  /** Opens a dirty page tracker. It runs self-tests, which take a few milliseconds. */
  openTracker(memory: NativeMemory, options: NativeTrackerOptions): Promise<NativeTracker>
  /** Creates the primary's side, which captures and encodes pages. */
  createSource(memory: NativeMemory, tracker: NativeTracker, options?: SourceOptions): NativeSource
  /** Creates a standby's side over writable memory. Call {@link NativeImage.open} next. */
  createImage(memory: NativeMemory, options?: WorkOptions): NativeImage
  /** Returns the XXH3-64 hash of `bytes`. It is synchronous, so use it for small inputs. */
  hash64(bytes: Uint8Array): bigint
  /** Returns a keyed digest of 16 bytes for each whole page of `bytes`. It is synchronous. */
  digestBlocks(bytes: Uint8Array): Uint8Array
  readonly Packer: new (memory: NativeMemory) => NativePacker
  readonly Unpacker: new (memory: NativeMemory) => NativeUnpacker
}

/**
 * The `Packer` of native/src/core/packer.h. Offsets and block numbers are passed as the bytes of a
 * `Uint32Array`. The arrays of a call must not be changed or detached until its promise settles.
 */
export interface NativePacker {
  /** Resolves to the bytes written to `out`, or to 0 if the message should be sent as it is. */
  pack(message: Uint8Array, out: Uint8Array, offsets: Uint8Array): Promise<number>
  /** Like `pack`, for a chunk. It notes the chunk's pages for `commit`. */
  packRecords(message: Uint8Array, out: Uint8Array): Promise<number>
  setBlocks(blocks: Uint8Array, digests: Uint8Array): void
  commit(): void
  forget(): void
  clearWindow(): void
  close(): void
}

/** The `Unpacker` of native/src/core/packing.h, with the rules of {@link NativePacker}. */
export interface NativeUnpacker {
  /**
   * Fills `original`, except for the blocks of the disk. Resolves to the number and the offset of
   * each of those. Rejects with the code `ERR_RAM_CHUNK` if `packed` is malformed.
   */
  unpack(packed: Uint8Array, original: Uint8Array): Promise<Uint32Array>
  clearWindow(): void
  close(): void
}

interface WorkOptions {
  /** If true, work of up to about a millisecond runs on the calling thread, not in the pool. */
  readonly mayBlock?: boolean
}

interface SourceOptions extends WorkOptions {
  /** The fraction of populated pages of which the shadow keeps copies, but at least 32 MiB. */
  readonly copiedPart?: number
}

/** A shared mapping of a memory file. */
export interface NativeMemory {
  readonly bytes: number
  readonly fd: number
  /** Returns the mapping itself, not a copy. {@link NativeMemory.close} detaches it. */
  arrayBuffer(): ArrayBuffer
  /** Hashes every page: 8 bytes little-endian per page, and 0 for a zero page. */
  hashPages(): Promise<Uint8Array>
  /** Unmaps and closes the file once no dependent object is using it. It is idempotent. */
  close(): void
}

/** A method of finding dirty pages. INTERNALS.md compares them. */
export type TrackerTierName = 'async' | 'sync' | 'log' | 'hash' | 'shadow'

export interface NativeTrackerOptions {
  readonly tier?: TrackerTierName
  readonly pid?: number
  readonly method?: 'inject' | 'shim'
  /** A connected unix socket on which the shim sends its descriptor. */
  readonly shimSocketFd?: number
  /** A connected unix socket on which the writer serves its dirty log. */
  readonly logSocketFd?: number
  /** The file of `HoleLog` in native/src/core. Only a source reads it, and `scan` does not. */
  readonly holeLogFd?: number
  readonly usesKvm?: boolean
}

export interface NativeTracker {
  readonly tier: TrackerTierName
  /** The better tiers that were tried, best first, and why each is unavailable. */
  readonly rejected: readonly { readonly tier: TrackerTierName; readonly reason: string }[]
  /** Returns a bitmap of the pages written since the last scan. */
  scan(): Promise<Uint8Array>
  close(): void
}

/** Page counts by encoding. */
export interface EncodingCounts {
  readonly zero: number
  /** Pages that were reported dirty but equal the shadow, so they are not sent. */
  readonly equal: number
  readonly words: number
  readonly raw: number
  readonly lz4: number
  /** The size of the records by encoding, with their headers. Payloads contain nothing else. */
  readonly bytes: {
    readonly zero: number
    readonly words: number
    readonly raw: number
    readonly lz4: number
  }
}

export interface EncodedChunk {
  /** `chunkHeadBytes` zero bytes for the header, followed by the payload. */
  readonly bytes: Uint8Array
  readonly pages: number
  /** The XXH3-64 hash of the payload. */
  readonly checksum: bigint
}

export interface EncodeOptions {
  /** Whether to try lz4 on pages that would otherwise be sent raw. */
  readonly lz4: boolean
  /** The maximum size of a chunk with its header. It must be at least 8 KiB. */
  readonly chunkBytesMax: number
}

/**
 * Captures and encodes dirty pages. Its shadow describes the last checkpoint: the hashes of all
 * pages, and copies of some.
 */
export interface NativeSource {
  /** The image hash of the shadow (see {@link NativeImage.apply}). */
  readonly root: bigint
  /**
   * Arms the tracker, then reads every populated page into the shadow while writers run. The next
   * capture finds the pages written meanwhile. Resolves to the number of pages read.
   *
   * @param hashes - the hashes of all pages, which are then not read. No writer may run.
   */
  seed(hashes?: Uint8Array): Promise<number>
  /**
   * Copies the dirty pages to the staging area. Repeated calls, such as a tail scan, merge their
   * results. Resolves to the number of pages that this call found.
   */
  capture(): Promise<number>
  /** Resolves to the number of pages that are staged or dirty. It copies none. */
  countDirty(): Promise<number>
  /** Returns the number of pages in the staging area, without holes. */
  stagedPages(): number
  /**
   * Encodes the staged pages as deltas against the shadow, updates the shadow and empties the
   * staging area.
   */
  encode(options: EncodeOptions): Promise<{
    readonly chunks: readonly EncodedChunk[]
    /** The pages that may differ from the previous shadow. */
    readonly changed: Uint8Array
    readonly counts: EncodingCounts
    readonly root: bigint
  }>
  /** Does the work of `capture` and `encode` without producing or allocating chunks. */
  absorb(): Promise<{ readonly found: number; readonly changed: Uint8Array }>
  /**
   * Pins pages before the captures of a checkpoint. Once it is encoded, `encodeShadow` returns
   * these pages and the changed ones exactly as they were in that checkpoint.
   */
  hold(pages: Uint8Array): Promise<void>
  /**
   * Frees the chunk buffers that were not needed since the last call. If few pages were encoded
   * since then, it also drops the copies that have saved nothing in that time.
   */
  trim(): Promise<void>
  /** Frees the staging area and the chunk buffers that are kept for the next large checkpoint. */
  freeBuffers(): Promise<void>
  /**
   * Encodes full pages (no deltas) from `pages` until one chunk is full. A page that is newer than
   * the shadow is reported as `changed` by the time the next capture is encoded. Resolves to the
   * chunk, if the set was not empty, and the pages that are left.
   */
  encodeShadow(
    pages: Uint8Array,
    options: EncodeOptions,
  ): Promise<{
    readonly chunk?: EncodedChunk
    readonly counts: EncodingCounts
    readonly left: Uint8Array
  }>
  /** Returns the shadow's page hashes, from the table that `encode` maintains. */
  shadowHashes(): Uint8Array
  /** Returns a bitmap of the shadow's non-zero pages. */
  shadowPages(): Uint8Array
  close(): void
}

export interface FillChunk {
  readonly payload: Uint8Array
  readonly checksum: bigint
}

/** A standby's memory image, to which checkpoints are applied atomically. */
export interface NativeImage {
  /**
   * Hashes the memory, unless `hashes` has those of its pages. Until then, every method but `close`
   * fails with `ERR_RAM_ORDER`.
   */
  open(hashes?: Uint8Array): Promise<void>
  /** The image hash of the applied state, or 0 before `open`. */
  readonly root: bigint
  /**
   * Validates a payload (checksum, structure, page numbers and lengths), decompresses it, and keeps
   * a copy for {@link NativeImage.apply}. An invalid payload rejects with the code `ERR_RAM_CHUNK`
   * and changes nothing; earlier chunks stay staged.
   */
  stage(payload: Uint8Array, checksum: bigint): Promise<{ readonly pages: number }>
  /**
   * Validates payloads of full pages and writes each directly to memory. It skips the check of the
   * image hash, and costs a third of `stage` plus `apply`. The payloads must not be modified or
   * detached until the promise settles.
   *
   * Rejects with the code `ERR_RAM_CHUNK` at the first invalid payload, with only the earlier ones
   * written, or with `ERR_RAM_ORDER` if anything is staged. If the system runs out of space, a
   * payload may be partly written. `root` and the hashes always match the memory.
   */
  fill(chunks: readonly FillChunk[]): Promise<{ readonly root: bigint; readonly pages: number }>
  readonly stagedPages: number
  /**
   * Applies all staged chunks in order and atomically, and empties the staging area. The new pages
   * are computed first. If `root` is given and the image hash would differ, it rejects with the
   * code `ERR_RAM_ROOT` and changes nothing. The image hash is the sum modulo 2^64 of all page
   * hashes, each seeded with its page number; a zero page counts as 0.
   */
  apply(root?: bigint): Promise<{ readonly root: bigint; readonly pages: number }>
  discard(): void
  /** Returns the page hashes of the applied state, from the table that `apply` maintains. */
  hashes(): Uint8Array
  close(): void
}

const MACHINE = `${process.platform}-${process.arch}`

/**
 * Returns the directory that holds `prebuilds/`. It is one level up from src/, from dist/, and from
 * a bundle's dist/ when the bundling package ships the prebuilds too.
 *
 * @throws {AddonMissingError} `ERR_RAM_NO_ADDON` in a CommonJS bundle, which has no URL
 */
export function packageRoot(): string {
  if (!import.meta.url) throw new AddonMissingError('a CommonJS bundle', MACHINE)
  return fileURLToPath(new URL('..', import.meta.url))
}

let addon: RamAddon | undefined

/** Loads the addon on first use, so that importing this module does no work. */
export function loadAddon(): RamAddon {
  if (addon !== undefined) return addon
  const root = packageRoot()
  try {
    const module = { exports: {} }
    process.dlopen(module, join(root, `prebuilds/linux-${process.arch}/ram.node`))
    addon = module.exports as RamAddon
    return addon
  } catch (cause) {
    throw new AddonMissingError(root, MACHINE, { cause })
  }
}
