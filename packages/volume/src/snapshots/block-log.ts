import { Serial } from '@mycelium/interface/serial'
import { BLOCK_BYTES, CHUNK_BYTES, TABLE_PAGE_CHUNKS } from '../constants.ts'
import { SharedSync } from '../shared-sync.ts'
import type { StoredFile } from '../stored-file.ts'
import { chunkOf, type ChunkPart, maskOf, type Run } from './block-mask.ts'
import {
  CHECKPOINT_BYTES,
  decodeCheckpoint,
  decodeHead,
  decodeHeader,
  encodeCheckpoint,
  encodeHead,
  type Head,
  headAfter,
  HEADER_BYTES,
  type LogEnd,
  recordBytesOf,
  type RecordHeader,
  type SavedRun,
  sealRecord,
  sumOfRecord,
} from './log-record.ts'
import { PagedTable } from './paged-table.ts'

/** A head takes two words of its table. */
const PAGE_HEADS = TABLE_PAGE_CHUNKS / 2
/**
 * The most zeroes that are written ahead of the records. A flush of blocks that the file already
 * has writes no metadata, and took a third of the time on ext4.
 */
const PADDING_BYTES_MAX = 2 ** 19
/**
 * The most that a log grows between checkpoints. More makes the open after a crash slower, and less
 * writes the pages of the heads more often.
 */
const UNCHECKPOINTED_BYTES_MAX = 32 * 2 ** 20
/** The same bound as a count, because a record of zeroes is tiny but takes as long to replay. */
export const UNCHECKPOINTED_RECORDS_MAX: number = UNCHECKPOINTED_BYTES_MAX / BLOCK_BYTES
const ZEROES = Buffer.alloc(PADDING_BYTES_MAX)

/** Fills `target` with the content to save. Resolves to false if that is damaged. */
export type ReadBlocks = (offset: number, target: Uint8Array) => Promise<boolean>

/** A record whose header is still blank. */
interface Draft extends SavedRun {
  readonly bytes: Buffer
}

/** The records of one append, which follow each other in `bytes`. */
interface Drafts {
  readonly records: readonly Draft[]
  readonly bytes: Buffer
}

/** The appends that share one write and one flush. */
interface Batch {
  readonly drafts: Promise<Drafts>[]
  readonly committed: Promise<void>
}

/**
 * The old content of single blocks, in a file of records that only grows. A record has its own
 * checksum, so one sequential write and one flush save the blocks of all waiting writers.
 *
 * The records of a chunk form a list, newest first, whose head is in a table. That table is written
 * only at checkpoints, and an open replays the records since the last one.
 */
export class BlockLog {
  readonly #file: StoredFile
  readonly #syncFile: SharedSync
  readonly #syncHeads: SharedSync
  /** The heads, which refer only to durable records. */
  readonly #heads: PagedTable
  readonly #changedPages = new Set<number>()
  #end: LogEnd
  #checkpointed: number
  /** The number of records since the last checkpoint began. */
  #recordCount = 0
  #padded = 0
  /** The batch that appends can still join, and the end of all batches. */
  #gathering: Batch | undefined
  readonly #committing = new Serial()
  #checkpointing: Promise<void> | undefined

  private constructor([file, heads]: readonly [StoredFile, StoredFile], checkpoint: LogEnd) {
    this.#file = file
    this.#syncFile = new SharedSync(() => file.sync())
    this.#syncHeads = new SharedSync(() => heads.sync())
    this.#heads = new PagedTable(heads, 2)
    this.#end = checkpoint
    this.#checkpointed = checkpoint.position
  }

  /** Opens a log from its records and its heads. The caller closes the files. */
  static async open(files: readonly [StoredFile, StoredFile]): Promise<BlockLog> {
    const bytes = Buffer.alloc(CHECKPOINT_BYTES)
    await files[0].read(bytes, 0)
    const log = new BlockLog(files, decodeCheckpoint(bytes))
    await log.#replay()
    return log
  }

  async #replay(): Promise<void> {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    for (;;) {
      const { position, sum } = this.#end
      const header = await this.#readHeader(position)
      // An intact record that does not follow this one is left over from a torn batch.
      if (header?.sumBefore !== sum || !(await this.#readRecord(position, header, buffer))) break
      await this.load([chunkOf(header.offset)])
      this.#setHead(chunkOf(header.offset), headAfter(header.headBefore, header, position))
      this.#end = { position: position + recordBytesOf(header), sum: header.sum }
    }
    // A killed process may have left records in the page cache, and writes will rely on them.
    if (this.#end.position > this.#checkpointed) await this.#syncFile.run()
    await this.settle()
  }

  /** Loads the heads of these chunks, which `head` and `read` require. */
  load(chunks: readonly number[]): Promise<void> {
    return this.#heads.load(chunks)
  }

  head(chunk: number): Head {
    return decodeHead(this.#heads.wordOf(chunk), this.#heads.wordOf(chunk, 1))
  }

  #setHead(chunk: number, head: Head): void {
    this.#heads.set(chunk, encodeHead(head))
    this.#changedPages.add(this.#heads.indexOf(chunk))
  }

  /** Returns the chunks that have records, of those in one page of a layer's table. */
  async chunksIn(page: number): Promise<readonly number[]> {
    const chunks: number[] = []
    for (const index of [2 * page, 2 * page + 1]) {
      const words = await this.#heads.page(index)
      for (let at = 0; at < PAGE_HEADS; at++)
        if (words[2 * at + 1] !== 0) chunks.push(index * PAGE_HEADS + at)
    }
    return chunks
  }

  /** Reads saved blocks to their places in a chunk. Resolves to false if one is damaged. */
  async read({ chunk, mask }: ChunkPart, target: Buffer): Promise<boolean> {
    let { position } = this.head(chunk)
    for (let missing = mask; missing !== 0;) {
      const header = await this.#readHeader(position)
      if (!header || chunkOf(header.offset) !== chunk || header.headBefore.position >= position)
        return false
      if ((missing & maskOf(chunk, header)) !== 0) {
        if (header.kind === 'damaged') return false
        if (!(await this.#readRecord(position, header, target))) return false
        missing &= ~maskOf(chunk, header)
      }
      position = header.headBefore.position
    }
    return true
  }

  async #readHeader(position: number): Promise<RecordHeader | undefined> {
    const bytes = Buffer.allocUnsafe(HEADER_BYTES)
    await this.#file.read(bytes, position)
    return decodeHeader(bytes)
  }

  /** Reads a record's blocks to their places in a chunk. Resolves to false if it is not intact. */
  async #readRecord(position: number, header: RecordHeader, target: Buffer): Promise<boolean> {
    const record = Buffer.allocUnsafe(recordBytesOf(header))
    await this.#file.read(record, position)
    const blocks = header.kind === 'data' ? record.subarray(HEADER_BYTES) : ZEROES
    blocks.copy(target, header.offset % CHUNK_BYTES, 0, header.length)
    return sumOfRecord(record) === header.sum
  }

  /** Durably saves runs that the log does not have yet. Each must lie in one chunk. */
  async append(runs: readonly Run[], read: ReadBlocks): Promise<void> {
    const drafts = draftsOf(runs, read)
    const batch = (this.#gathering ??= this.#nextBatch())
    batch.drafts.push(drafts)
    await Promise.all([drafts, batch.committed])
  }

  /** Begins a batch. Appends join it until the one before has ended and all its blocks are read. */
  #nextBatch(): Batch {
    const drafts: Batch['drafts'] = []
    const committed = this.#committing.run(async () => {
      const ready: Drafts[] = []
      // A failed read rejects only its own append.
      for (const one of drafts)
        await one.then(
          (read) => ready.push(read),
          () => {},
        )
      this.#gathering = undefined
      await this.#commit(ready)
    })
    return { drafts, committed }
  }

  async #commit(appends: readonly Drafts[]): Promise<void> {
    const drafts = appends.flatMap(({ records }) => records)
    await this.load(drafts.map(({ offset }) => chunkOf(offset)))
    const heads = new Map<number, Head>()
    let { position, sum } = this.#end
    for (const draft of drafts) {
      const chunk = chunkOf(draft.offset)
      const head = heads.get(chunk) ?? this.head(chunk)
      sum = sealRecord(draft.bytes, draft, { sum, head })
      heads.set(chunk, headAfter(head, draft, position))
      position += draft.bytes.length
    }
    // Padding and checkpoints follow the size of the log, so a small one stays small.
    const padding = position > this.#padded ? Math.min(position, PADDING_BYTES_MAX) : 0
    const parts = appends.map(({ bytes }) => bytes)
    // A single part is not copied, because new buffers cause frequent full garbage collections.
    const bytes = (parts.length === 1 && parts[0]) || Buffer.concat(parts)
    await this.#file.write(bytes, this.#end.position)
    if (padding > 0) await this.#file.write(ZEROES.subarray(0, padding), position)
    await this.#syncFile.run()
    for (const [chunk, head] of heads) this.#setHead(chunk, head)
    this.#end = { position, sum }
    this.#padded = Math.max(this.#padded, position + padding)
    this.#recordCount += drafts.length
    const dueAt = this.#checkpointed + Math.min(this.#checkpointed, UNCHECKPOINTED_BYTES_MAX)
    if (position >= dueAt || this.#recordCount >= UNCHECKPOINTED_RECORDS_MAX)
      void this.#checkpoint()
  }

  /** Writes the heads, beside further appends. A failure only leaves more to replay. */
  #checkpoint(): Promise<void> {
    const [end, pages] = [this.#end, [...this.#changedPages]]
    const write = async (): Promise<void> => {
      this.#changedPages.clear()
      this.#recordCount = 0
      for (const index of pages) await this.#heads.write(index)
      await this.#syncHeads.run()
      await this.#file.write(encodeCheckpoint(end), 0)
      this.#checkpointed = end.position
    }
    return (this.#checkpointing ??= write()
      .catch(() => {
        for (const index of pages) this.#changedPages.add(index)
      })
      .finally(() => (this.#checkpointing = undefined)))
  }

  /** Waits for all writes, and tries to leave nothing to replay. Nothing may append meanwhile. */
  async settle(): Promise<void> {
    await this.#committing.idle
    await this.#checkpointing
    if (this.#end.position > this.#checkpointed) await this.#checkpoint()
  }
}

async function draftsOf(runs: readonly Run[], read: ReadBlocks): Promise<Drafts> {
  const records: Draft[] = []
  const all = Buffer.allocUnsafe(runs.reduce((sum, run) => sum + HEADER_BYTES + run.length, 0))
  let at = 0
  for (const { offset, length } of runs) {
    const blocks = all.subarray(at + HEADER_BYTES, at + HEADER_BYTES + length)
    let kind: Draft['kind'] = 'data'
    if (!(await read(offset, blocks))) kind = 'damaged'
    else if (blocks.compare(ZEROES, 0, length) === 0) kind = 'zeroes'
    const bytes = all.subarray(at, (at += recordBytesOf({ offset, length, kind })))
    records.push({ offset, length, kind, bytes })
  }
  return { records, bytes: all.subarray(0, at) }
}
