import type { FileHandle } from 'node:fs/promises'
import { createWholeFile, openPrivateFile, readAll, writeAll } from '@mycelium/disk'
import type { DiskWrite } from '../core/disk-write.ts'
import { DiskError } from '../errors.ts'
import { decodeDiskMessage, encodeDiskMessage, HEAD_BYTES, messageBytes } from './wire.ts'

export interface JournalEntry {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
}

/**
 * A write-ahead log of the checkpoints applied since the disk was last flushed. After a crash each
 * checkpoint is present completely or not at all.
 */
export class Journal {
  readonly #file: FileHandle
  /** The offset of the next entry. */
  #bytes = 0

  private constructor(file: FileHandle) {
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
   * Yields the complete entries in order, and truncates the rest, which was never acknowledged.
   * Consume it fully before appending.
   */
  async *recover(sizeBytes: number): AsyncGenerator<JournalEntry, void, undefined> {
    const { size } = await this.#file.stat()
    this.#bytes = 0
    for (;;) {
      const entry = await this.#read(size, sizeBytes)
      if (entry === undefined) break
      yield entry
    }
    // Leftover guest data could later be mistaken for an entry.
    if (this.#bytes < size) await this.#truncate(this.#bytes)
  }

  async #read(size: number, sizeBytes: number): Promise<JournalEntry | undefined> {
    const head = new Uint8Array(HEAD_BYTES)
    await readAll(this.#file, head, this.#bytes)
    const length = messageBytes(head)
    if (length === undefined || this.#bytes + length > size) return undefined
    const bytes = new Uint8Array(length)
    await readAll(this.#file, bytes, this.#bytes)
    try {
      const message = decodeDiskMessage(bytes, sizeBytes)
      if (message.type !== 'writes') return undefined
      this.#bytes += length
      return message
    } catch (error) {
      if (error instanceof DiskError) return undefined
      throw error
    }
  }

  /** Appends an entry durably. Calls must not overlap. */
  async append({ epoch, writes }: JournalEntry): Promise<void> {
    const bytes = encodeDiskMessage({ type: 'writes', epoch, writes })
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
