import { hash } from 'node:crypto'
import { constants, zstdCompressSync } from 'node:zlib'
import { pause } from '@mycelium/interface/system'
import type { BlobIndex, BlobType, IndexedBlob, IndexedPack } from './blob-index.ts'
import {
  BLOB_BYTES,
  CLEANUP_MS_MAX,
  INDEX_BLOBS_MAX,
  INDEX_INTERVAL_MS,
  PACK_BLOBS_MAX,
  PACK_BYTES,
} from './constants.ts'
import { checkPresent, type Unlocked } from './documents.ts'
import type { SharedLock } from './shared-lock.ts'

/** Compression takes most of a backup's CPU time, and level 1 needs far less than the default. */
const COMPRESSION = {
  chunkSize: 2 * BLOB_BYTES,
  params: { [constants.ZSTD_c_compressionLevel]: 1 },
}

export interface PackWriterInit {
  readonly lock: Pick<SharedLock, 'publish'>
  readonly signal: AbortSignal
  readonly bytesPerSecondMax: number
}

/**
 * Collects new blobs in packs, and uploads one pack while the next is filled. A pack is listed in
 * an index file only after it is stored. Calls must not overlap.
 */
export class PackWriter implements AsyncDisposable {
  sentBytes = 0
  readonly #repository: Unlocked
  readonly #index: BlobIndex
  readonly #init: PackWriterInit
  #parts: Buffer[] = []
  #blobs: IndexedBlob[] = []
  #packBytes = 0
  #uploading: Promise<void> = Promise.resolve()
  #unindexed: IndexedPack[] = []
  #indexedAt = performance.now()
  /** The time before which the rate limit allows no further upload. */
  #nextUploadAt = 0

  /** @param index - the blobs that need no upload. It gets the new ones, without a location. */
  constructor(repository: Unlocked, index: BlobIndex, init: PackWriterInit) {
    this.#repository = repository
    this.#index = index
    this.#init = init
  }

  /** Stores a blob unless the repository has it, and returns its number in the index. */
  async add(type: BlobType, plain: Uint8Array): Promise<number> {
    const id = hash('sha256', plain, 'buffer')
    const known = this.#index[type].find(id)
    if (known !== undefined) return known
    const isFull = this.#packBytes >= PACK_BYTES || this.#blobs.length === PACK_BLOBS_MAX
    // The format keeps data and trees in separate packs.
    if (isFull || this.#blobs[0]?.type !== type) await this.#closePack()
    const compressed = zstdCompressSync(plain, COMPRESSION)
    const isSmaller = compressed.length < plain.length
    const sealed = this.#repository.cipher.seal(isSmaller ? compressed : plain)
    const place = { offset: this.#packBytes, length: sealed.length }
    const size = isSmaller && { uncompressed_length: plain.length }
    this.#blobs.push({ id: id.toString('hex'), type, ...place, ...size })
    this.#parts.push(sealed)
    this.#packBytes += sealed.length
    return this.#index[type].add(id, { pack: '', ...place, uncompressedLength: 0 })
  }

  /** Resolves when all blobs are stored and listed in index files. */
  async finish(): Promise<void> {
    await this.#closePack()
    await this.#uploading
    await this.#writeIndex(this.#init.signal)
  }

  /** Lists the stored packs of a failed backup if it can, so that the next one reuses them. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#uploading.catch(() => {})
    await this.#writeIndex(AbortSignal.timeout(CLEANUP_MS_MAX)).catch(() => {})
  }

  async #closePack(): Promise<void> {
    if (this.#blobs.length === 0) return
    await this.#uploading
    const blobs = this.#blobs
    const header = this.#repository.cipher.seal(Buffer.concat(blobs.map(headerEntryOf)))
    const bytes = Buffer.concat([...this.#parts, header, uint32(header.length)])
    this.#parts = []
    this.#blobs = []
    this.#packBytes = 0
    this.#uploading = this.#upload(bytes, blobs)
    this.#uploading.catch(() => {}) // The next pack or `finish` awaits it.
  }

  async #upload(bytes: Buffer, blobs: readonly IndexedBlob[]): Promise<void> {
    const { signal, bytesPerSecondMax } = this.#init
    const waitMs = this.#nextUploadAt - performance.now()
    if (waitMs > 0) await pause(waitMs, signal)
    this.#nextUploadAt = performance.now() + (1_000 * bytes.length) / bytesPerSecondMax
    await checkPresent(this.#repository, { signal })
    const id = await this.#repository.target.add('data', bytes, { signal })
    this.sentBytes += bytes.length
    this.#unindexed.push({ id, blobs })
    const count = this.#unindexed.reduce((sum, pack) => sum + pack.blobs.length, 0)
    const isDue = performance.now() >= this.#indexedAt + INDEX_INTERVAL_MS
    if (isDue || count >= INDEX_BLOBS_MAX) await this.#writeIndex(signal)
  }

  async #writeIndex(signal: AbortSignal): Promise<void> {
    // They are taken first: a failed write may have succeeded, and a pack must be listed only once.
    const packs = this.#unindexed.splice(0)
    if (packs.length === 0) return
    await this.#init.lock.publish('index', { packs }, { signal })
    this.#indexedAt = performance.now()
  }
}

/** Encodes a blob for the header of its pack. Bit 0 of the type means a tree, and bit 1 zstd. */
function headerEntryOf({ id, type, length, uncompressed_length: size }: IndexedBlob): Buffer {
  const flags = (type === 'tree' ? 1 : 0) | (size === undefined ? 0 : 2)
  const lengths = size === undefined ? [length] : [length, size]
  return Buffer.concat([Buffer.of(flags), ...lengths.map(uint32), Buffer.from(id, 'hex')])
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}
