import { crc32 } from 'node:zlib'
import { CHUNK_BYTES, TABLE_PAGE_CHUNKS } from '../constants.ts'
import { SharedSync } from '../shared-sync.ts'
import type { StoredFile } from '../stored-file.ts'
import { BlockLog, type ReadBlocks } from './block-log.ts'
import { type ChunkPart, type Run, runsOf, WHOLE_CHUNK } from './block-mask.ts'
import type { CatalogEntry } from './catalog.ts'
import { PagedTable } from './paged-table.ts'
import type { SnapshotFiles } from './snapshot-files.ts'

/** The table entry of a chunk that this layer has not saved whole. A sparse table holds these. */
const UNSAVED = 0
/** The entry of a chunk that held zeroes. It takes no space. */
const ZEROES = 1
/** The entry of a chunk that was damaged when it was saved. Higher entries are checksums. */
const DAMAGED = 2

const ENTRY_BYTES = 4
const ZERO_CHUNK = Buffer.alloc(CHUNK_BYTES)

type LayerName = Pick<CatalogEntry, 'number' | 'hasLog'>

/** The blocks that a layer has of one chunk. */
interface Saved {
  readonly mask: number
  /** False if they are all zeroes. */
  readonly hasData: boolean
}

function entryOf(bytes: Uint8Array): number {
  if (ZERO_CHUNK.equals(bytes)) return ZEROES
  const sum = crc32(bytes)
  return sum > DAMAGED ? sum : sum + DAMAGED + 1
}

/** Returns the names of a layer's table and chunks, and of the records and heads of its log. */
export const fileNamesOf = ({ number, hasLog }: LayerName): readonly string[] =>
  ['table', 'chunks', ...(hasLog ? ['blocks', 'heads'] : [])].map((kind) => `${number}.${kind}`)

/**
 * The old content of what was overwritten while one snapshot was the newest. Its file of chunks is
 * sparse, and has each at its offset in the volume. Its table has a u32 for each chunk. Parts of
 * chunks are in its block log. A layer of format 1 has no log, and saves the whole chunk instead.
 */
export class Layer {
  readonly #files: readonly StoredFile[]
  readonly #table: StoredFile
  readonly #chunks: StoredFile
  readonly #syncTable: SharedSync
  readonly #syncChunks: SharedSync
  /** The durable entries of the table. A chunk that has one is never read from the log. */
  readonly #entries: PagedTable
  readonly #log: BlockLog | undefined

  private constructor(files: readonly StoredFile[], log: BlockLog | undefined) {
    const [table, chunks] = files as readonly [StoredFile, StoredFile]
    this.#files = files
    this.#table = table
    this.#chunks = chunks
    this.#syncTable = new SharedSync(() => table.sync())
    this.#syncChunks = new SharedSync(() => chunks.sync())
    this.#entries = new PagedTable(table, 1)
    this.#log = log
  }

  static async create(files: SnapshotFiles, name: LayerName): Promise<Layer> {
    return (await Layer.#from(name, (one) => files.create(one))) as Layer
  }

  /** Resolves to undefined if one of the files is missing. */
  static open(files: SnapshotFiles, name: LayerName): Promise<Layer | undefined> {
    return Layer.#from(name, (one) => files.open(one))
  }

  static async #from(name: LayerName, open: SnapshotFiles['open']): Promise<Layer | undefined> {
    const files: StoredFile[] = []
    let layer: Layer | undefined
    try {
      for (const one of fileNamesOf(name)) {
        const file = await open(one)
        if (file === undefined) return undefined
        files.push(file)
      }
      const [table, , blocks, heads] = files
      // A killed process may have left entries in the page cache, and writes will rely on them.
      await table?.sync()
      return (layer = new Layer(files, blocks && heads && (await BlockLog.open([blocks, heads]))))
    } finally {
      if (layer === undefined) await Promise.all(files.map((file) => file.close()))
    }
  }

  /** Returns the chunks of one table page of which it has any block, in no order. */
  async chunksIn(page: number): Promise<readonly number[]> {
    const chunks = [...((await this.#log?.chunksIn(page)) ?? [])]
    const entries = await this.#entries.page(page)
    for (let at = 0; at < TABLE_PAGE_CHUNKS; at++)
      if (entries[at] !== UNSAVED) chunks.push(page * TABLE_PAGE_CHUNKS + at)
    return chunks
  }

  /** Loads what `savedOf`, `partsOf` and `read` require of these chunks. So does `chunksIn`. */
  async load(chunks: readonly number[]): Promise<void> {
    await this.#entries.load(chunks)
    await this.#log?.load(chunks)
  }

  savedOf(chunk: number): Saved {
    const entry = this.#entries.wordOf(chunk)
    if (entry !== UNSAVED) return { mask: WHOLE_CHUNK, hasData: entry !== ZEROES }
    return this.#log?.head(chunk) ?? { mask: 0, hasData: false }
  }

  /** Returns the blocks that it has of these chunks. */
  partsOf(chunks: readonly number[]): readonly ChunkPart[] {
    return chunks.map((chunk) => ({ chunk, mask: this.savedOf(chunk).mask }))
  }

  /**
   * Reads saved blocks to their places in a chunk, whose other blocks may change too. Resolves to
   * false if one is damaged.
   */
  async read(part: ChunkPart, target: Buffer): Promise<boolean> {
    const entry = this.#entries.wordOf(part.chunk)
    if (entry === UNSAVED && this.#log) return await this.#log.read(part, target)
    if (entry === ZEROES) target.fill(0)
    else await this.#chunks.read(target, part.chunk * CHUNK_BYTES)
    return entryOf(target) === entry
  }

  /** Durably saves those blocks that are not saved yet. Concurrent calls must not share a chunk. */
  async save(parts: readonly ChunkPart[], read: ReadBlocks): Promise<void> {
    await this.load(parts.map(({ chunk }) => chunk))
    const [chunks, runs] = [[] as number[], [] as Run[]]
    for (const { chunk, mask } of parts) {
      const missing = mask & ~this.savedOf(chunk).mask
      if (missing === 0) continue
      if (missing === WHOLE_CHUNK || this.#log === undefined) chunks.push(chunk)
      else runs.push(...runsOf({ chunk, mask: missing }))
    }
    if (chunks.length > 0) await this.#saveChunks(chunks, read)
    if (runs.length > 0) await this.#log?.append(runs, read)
  }

  async #saveChunks(chunks: readonly number[], read: ReadBlocks): Promise<void> {
    const entries = new Map<number, number>()
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    for (const chunk of chunks) {
      const entry = (await read(chunk * CHUNK_BYTES, buffer)) ? entryOf(buffer) : DAMAGED
      if (entry > DAMAGED) await this.#chunks.write(buffer, chunk * CHUNK_BYTES)
      entries.set(chunk, entry)
    }
    await this.#commit(entries)
  }

  /** Durably replaces what it has of a loaded chunk. Nothing else may use the layer meanwhile. */
  async replace(chunk: number, bytes: Uint8Array): Promise<void> {
    const entry = entryOf(bytes)
    if (entry > DAMAGED) await this.#chunks.write(bytes, chunk * CHUNK_BYTES)
    await this.#commit(new Map([[chunk, entry]]))
  }

  /** Flushes the chunks before their entries, so an entry never describes missing data. */
  async #commit(entries: ReadonlyMap<number, number>): Promise<void> {
    if ([...entries.values()].some((entry) => entry > DAMAGED)) await this.#syncChunks.run()
    for (const [chunk, entry] of entries)
      await this.#table.write(new Uint8Array(Uint32Array.of(entry).buffer), chunk * ENTRY_BYTES)
    await this.#syncTable.run()
    for (const [chunk, entry] of entries) this.#entries.set(chunk, [entry])
  }

  /** Frees the whole chunks from the first to the last of these, which nobody may read again. */
  async free(chunks: readonly number[]): Promise<void> {
    const [first = 0, last = 0] = [chunks[0], chunks.at(-1)]
    await this.#chunks.punchHole(first * CHUNK_BYTES, (last - first + 1) * CHUNK_BYTES)
  }

  async close(): Promise<void> {
    await this.#log?.settle()
    await Promise.all(this.#files.map((file) => file.close()))
  }
}
