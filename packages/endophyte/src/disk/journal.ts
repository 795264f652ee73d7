import type { FileHandle } from 'node:fs/promises'
import { createWholeFile, openPrivateFile, readAll, writeAll } from '@mycelium/disk'
import type { DiskWrite } from '../core/disk/disk-write.ts'
import type { JournalEntry } from '../core/disk/write-back.ts'
import { DiskError } from '../errors.ts'
import {
  decodeDiskMessage,
  type DiskMessage,
  encodeDiskMessage,
  HEAD_BYTES,
  messageBytes,
} from './wire.ts'

/** The journal consists of `writes` messages. Two numbers that no checkpoint has give ranges. */
interface JournalRecord {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
  readonly bytes: number
}
/** The ranges of a mark. */
const MARK = 0
/** The ranges that the next record commits together with its own writes. */
const DIRECT = Number.MAX_SAFE_INTEGER

/** What a disk that is no replica remembers for its next resync. Only the last note counts. */
export type JournalNote = Extract<DiskMessage, { type: 'origin' | 'lineage' }>

/** The size at which the notes are discarded before the next one. A recovery reads them all. */
const NOTES_BYTES_MAX = 2 ** 20

const encode = (epoch: number, writes: readonly DiskWrite[]): Uint8Array =>
  encodeDiskMessage({ type: 'writes', epoch, writes })

function encodeEntry(entry: JournalEntry): Uint8Array {
  if (entry.type === 'mark') return encode(MARK, entry.ranges)
  const record = encode(entry.epoch, entry.writes)
  return entry.direct.length > 0 ? Buffer.concat([encode(DIRECT, entry.direct), record]) : record
}

function decodeUnlessDamaged(bytes: Uint8Array, sizeBytes: number): DiskMessage | undefined {
  try {
    return decodeDiskMessage(bytes, sizeBytes)
  } catch (error) {
    if (error instanceof DiskError) return undefined
    throw error
  }
}

/**
 * A write-ahead log of the checkpoints applied since the disk was last flushed. After a crash each
 * checkpoint is present completely or not at all.
 *
 * The journal of a disk that is no replica holds notes instead. Versions that know no notes empty
 * it when they open such a disk, so no note outlives their writes.
 */
export class Journal {
  readonly #file: FileHandle
  /** The offset of the next entry. */
  #bytes = 0

  /** @param file - each write to it must be durable when it resolves */
  constructor(file: FileHandle) {
    this.#file = file
  }

  static async open(path: string): Promise<Journal> {
    return new Journal(
      (await openPrivateFile(path, { access: 'write-through' })) ??
        (await createWholeFile(path, new Uint8Array(), { isWriteThrough: true })),
    )
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Yields the complete entries in order, and truncates the rest, which was never committed.
   * Consume it fully before appending.
   */
  async *recover(sizeBytes: number): AsyncGenerator<JournalEntry, void, undefined> {
    const { size } = await this.#file.stat()
    this.#bytes = 0
    for (;;) {
      const first = await this.#read(this.#bytes, size, sizeBytes)
      const direct = first?.epoch === DIRECT ? first : undefined
      const at = this.#bytes + (direct?.bytes ?? 0)
      const record = direct ? await this.#read(at, size, sizeBytes) : first
      if (record === undefined) break
      this.#bytes = at + record.bytes
      const { epoch, writes } = record
      yield epoch === MARK
        ? { type: 'mark', ranges: writes }
        : { type: 'commit', epoch, writes, direct: direct?.writes ?? [] }
    }
    // Leftover guest data could later be mistaken for an entry.
    if (this.#bytes < size) await this.#truncate(this.#bytes)
  }

  async #read(at: number, size: number, sizeBytes: number): Promise<JournalRecord | undefined> {
    const head = new Uint8Array(HEAD_BYTES)
    await readAll(this.#file, head, at)
    const length = messageBytes(head)
    if (length === undefined || at + length > size) return undefined
    const bytes = new Uint8Array(length)
    await readAll(this.#file, bytes, at)
    const message = decodeUnlessDamaged(bytes, sizeBytes)
    return message?.type === 'writes' ? { ...message, bytes: length } : undefined
  }

  /**
   * Returns the last note if it has this type, and otherwise empties the journal. An earlier note
   * never stands in for a damaged one, since it may no longer be true.
   */
  async recoverNote(
    type: JournalNote['type'],
    sizeBytes: number,
  ): Promise<JournalNote | undefined> {
    const { size } = await this.#file.stat()
    let rest = new Uint8Array(size <= 2 * NOTES_BYTES_MAX ? size : 0)
    await readAll(this.#file, rest, 0)
    for (let length; (length = messageBytes(rest)) && length < rest.length;) {
      rest = rest.subarray(length)
    }
    const last = decodeUnlessDamaged(rest, sizeBytes)
    this.#bytes = size
    if (last?.type === type) return last
    await this.clear()
    return undefined
  }

  /** Appends a note durably. Calls must not overlap. */
  async note(note: JournalNote): Promise<void> {
    if (this.#bytes >= NOTES_BYTES_MAX) await this.clear()
    await this.#append(encodeDiskMessage(note))
  }

  /** Appends an entry durably. Calls must not overlap. */
  async append(entry: JournalEntry): Promise<void> {
    await this.#append(encodeEntry(entry))
  }

  async #append(bytes: Uint8Array): Promise<void> {
    await writeAll(this.#file, bytes, this.#bytes)
    this.#bytes += bytes.length
  }

  /** Empties the journal. Call it only after the disk itself was flushed. */
  async clear(): Promise<void> {
    await this.#truncate(0)
  }

  async #truncate(bytes: number): Promise<void> {
    await this.#file.truncate(bytes)
    // Without the sync, a crash could bring back old entries that overwrite newer data.
    await this.#file.sync()
    this.#bytes = bytes
  }

  async close(): Promise<void> {
    await this.#file.close()
  }
}
