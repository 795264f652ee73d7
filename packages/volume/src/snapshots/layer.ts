import { crc32 } from 'node:zlib'
import { CHUNK_BYTES, TABLE_PAGE_CHUNKS } from '../constants.ts'
import { SharedSync } from '../shared-sync.ts'
import type { StoredFile } from '../stored-file.ts'
import type { SnapshotFiles } from './snapshot-files.ts'

/** The table entry of a chunk that this layer has not saved. A sparse table holds these. */
export const UNSAVED = 0
/** The entry of a chunk that held zeroes. It takes no space. */
export const ZEROES = 1
/** The entry of a chunk that was damaged when it was saved. Higher entries are checksums. */
const DAMAGED = 2

const ENTRY_BYTES = 4
/** The number of table pages that are read at once, so that a scan of 1 TiB takes 1,024 reads. */
const LOADED_PAGES = 16
const UNSAVED_PAGE = new Uint32Array(TABLE_PAGE_CHUNKS)
const ZERO_CHUNK = Buffer.alloc(CHUNK_BYTES)

/** Fills `target` with a chunk. Resolves to false if the chunk is damaged. */
export type ReadChunk = (chunk: number, target: Uint8Array) => Promise<boolean>

function entryOf(bytes: Uint8Array): number {
  if (ZERO_CHUNK.equals(bytes)) return ZEROES
  const sum = crc32(bytes)
  return sum > DAMAGED ? sum : sum + DAMAGED + 1
}

/** Returns the names of a layer's table and of its chunks. */
export const fileNamesOf = (number: number): readonly [string, string] => [
  `${number}.table`,
  `${number}.chunks`,
]

/**
 * The old content of the chunks that were overwritten while one snapshot was the newest. Its file
 * of chunks is sparse, and has each at its offset in the volume. Its table has a u32 for each
 * chunk, in the machine's byte order.
 */
export class Layer {
  readonly #table: StoredFile
  readonly #chunks: StoredFile
  readonly #syncTable: SharedSync
  readonly #syncChunks: SharedSync
  /** The loaded pages of the table. They hold only durable entries. */
  readonly #pages = new Map<number, Uint32Array>()

  private constructor(table: StoredFile, chunks: StoredFile) {
    this.#table = table
    this.#chunks = chunks
    this.#syncTable = new SharedSync(() => table.sync())
    this.#syncChunks = new SharedSync(() => chunks.sync())
  }

  static async create(files: SnapshotFiles, number: number): Promise<Layer> {
    return (await Layer.#from(number, (name) => files.create(name))) as Layer
  }

  /** Resolves to undefined if one of the files is missing. */
  static open(files: SnapshotFiles, number: number): Promise<Layer | undefined> {
    return Layer.#from(number, (name) => files.open(name))
  }

  static async #from(number: number, open: SnapshotFiles['open']): Promise<Layer | undefined> {
    const [tableName, chunksName] = fileNamesOf(number)
    const table = await open(tableName)
    let chunks: StoredFile | undefined
    try {
      // A killed process may have left entries in the page cache, and writes will rely on them.
      await table?.sync()
      chunks = table && (await open(chunksName))
    } finally {
      if (chunks === undefined) await table?.close()
    }
    return table && chunks && new Layer(table, chunks)
  }

  /** Returns a page of the table, which the caller must not change or keep. */
  async page(index: number): Promise<Uint32Array> {
    if (!this.#pages.has(index)) await this.#load(index - (index % LOADED_PAGES))
    return this.#pages.get(index) ?? UNSAVED_PAGE
  }

  async #load(first: number): Promise<void> {
    const entries = new Uint32Array(LOADED_PAGES * TABLE_PAGE_CHUNKS)
    await this.#table.read(new Uint8Array(entries.buffer), first * UNSAVED_PAGE.byteLength)
    for (let at = 0; at < LOADED_PAGES; at++) {
      // A save that began meanwhile has loaded the page too, and its version is the durable one.
      if (this.#pages.has(first + at)) continue
      const page = entries.subarray(at * TABLE_PAGE_CHUNKS, (at + 1) * TABLE_PAGE_CHUNKS)
      const bytes = new Uint8Array(page.buffer, page.byteOffset, page.byteLength)
      const isEmpty = ZERO_CHUNK.subarray(0, bytes.length).equals(bytes)
      this.#pages.set(first + at, isEmpty ? UNSAVED_PAGE : page.slice())
    }
  }

  async entry(chunk: number): Promise<number> {
    const page = await this.page(Math.floor(chunk / TABLE_PAGE_CHUNKS))
    return page[chunk % TABLE_PAGE_CHUNKS] ?? UNSAVED
  }

  /** Reads a saved chunk. Resolves to false if it is damaged. */
  async read(chunk: number, target: Uint8Array): Promise<boolean> {
    const entry = await this.entry(chunk)
    if (entry === ZEROES) target.fill(0)
    else await this.#chunks.read(target, chunk * CHUNK_BYTES)
    return entryOf(target) === entry
  }

  /**
   * Durably saves those of the chunks that are not saved yet. The content is flushed before the
   * entries, so an entry never describes missing data. Concurrent calls must not share a chunk.
   */
  async save(chunks: readonly number[], read: ReadChunk): Promise<void> {
    const entries = new Map<number, number>()
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    for (const chunk of chunks) {
      if ((await this.entry(chunk)) !== UNSAVED) continue
      const entry = (await read(chunk, buffer)) ? entryOf(buffer) : DAMAGED
      if (entry > DAMAGED) await this.#chunks.write(buffer, chunk * CHUNK_BYTES)
      entries.set(chunk, entry)
    }
    await this.#commit(entries)
  }

  /** Durably replaces a saved chunk. Nothing else may use the layer meanwhile. */
  async replace(chunk: number, bytes: Uint8Array): Promise<void> {
    const entry = entryOf(bytes)
    if (entry > DAMAGED) await this.#chunks.write(bytes, chunk * CHUNK_BYTES)
    await this.#commit(new Map([[chunk, entry]]))
  }

  async #commit(entries: ReadonlyMap<number, number>): Promise<void> {
    if (entries.size === 0) return
    if ([...entries.values()].some((entry) => entry > DAMAGED)) await this.#syncChunks.run()
    for (const [chunk, entry] of entries)
      await this.#table.write(new Uint8Array(Uint32Array.of(entry).buffer), chunk * ENTRY_BYTES)
    await this.#syncTable.run()
    for (const [chunk, entry] of entries) {
      const index = Math.floor(chunk / TABLE_PAGE_CHUNKS)
      const known = this.#pages.get(index) ?? UNSAVED_PAGE
      const page = known === UNSAVED_PAGE ? known.slice() : known
      page[chunk % TABLE_PAGE_CHUNKS] = entry
      this.#pages.set(index, page)
    }
  }

  /** Frees the space from the first to the last of these chunks, which nobody may read again. */
  async free(chunks: readonly number[]): Promise<void> {
    const [first = 0, last = 0] = [chunks[0], chunks.at(-1)]
    await this.#chunks.punchHole(first * CHUNK_BYTES, (last - first + 1) * CHUNK_BYTES)
  }

  async close(): Promise<void> {
    await Promise.all([this.#table.close(), this.#chunks.close()])
  }
}
