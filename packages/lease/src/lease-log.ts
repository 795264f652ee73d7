/**
 * The lease server's log of durable entries: one file with a header and frames.
 *
 * The header is "MYCLEASE", u32 version, u32 salt (random per file), u32 count of the initial
 * frames, and a u32 CRC-32 of all that. A frame is u32 payload length, u32 sequence number (from
 * 1), a u32 CRC-32 of salt, length, number and payload, and then the payload, a CBOR array of
 * entries. Each group commit is one frame. Integers are big-endian.
 *
 * A frame is acknowledged after fdatasync, and only then is the next one written. Damage with no
 * valid frame after it is therefore taken for a torn, unacknowledged write and truncated; damage to
 * the last frame looks the same. Damage before a valid frame, or in the initial frames, is an
 * error. Compaction writes all entries to a new file and renames it over the old one.
 */
import { randomBytes } from 'node:crypto'
import { open, readFile } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { FolderSyncError, createWholeFile, removeUnfinished, writeAll } from '@mycelium/disk'
import { ignoring } from '@mycelium/interface/errors'
import { decode, encode } from 'cborg'
import { forgettableNames } from './core/eviction.ts'
import type { LeaseEntry } from './core/lease-entry.ts'
import { LeaseFrameError, LeaseLogCorruptError, LeaseLogWriteError } from './errors.ts'
import { decodeLeaseEntry, encodeLeaseEntry } from './wire.ts'

/** The most entries per group commit, which limits a frame and what a failed write rolls back. */
export const LOG_BATCH_ENTRIES_MAX = 256
/** The maximum payload: 256 entries, each with a 4 KiB record, name, tokens and CBOR overhead. */
const FRAME_PAYLOAD_BYTES_MAX = 2 ** 21
/** The log size below which compaction is not worthwhile. */
const COMPACT_BYTES_MIN = 2 ** 18
/** The log is compacted when it has grown by this factor since the last compaction. */
export const COMPACT_GROWTH = 4
/**
 * The size limit of a log that cannot be compacted (full disk). 4,096 entries take under 32 MiB.
 */
export const LOG_BYTES_MAX: number = 2 ** 27

const MAGIC = Buffer.from('MYCLEASE')
const VERSION = 1
const HEADER_BYTES = 24
const FRAME_HEADER_BYTES = 12
const FILE_NAME = 'leases.log'

interface Frame {
  readonly number: number
  readonly payload: Buffer
  readonly end: number
}

export interface LeaseLogRecovery {
  /** The size of the torn tail that was truncated, or 0. */
  readonly tornBytes: number
}

export class LeaseLog {
  readonly #folder: string
  readonly #durable = new Map<string, LeaseEntry>()
  #file: FileHandle
  #salt = 0
  #number = 0
  #length = 0
  #compactedLength = 0
  /** True once the file's content is unknown. Nothing more is written then. */
  #isInDoubt = false

  /**
   * Opens or creates the log. The caller must hold the directory's lock, and calls to the log must
   * not overlap.
   *
   * @throws {LeaseLogCorruptError} durable data is damaged
   */
  static async open(folder: string): Promise<{ log: LeaseLog; recovery: LeaseLogRecovery }> {
    const path = join(folder, FILE_NAME)
    await removeUnfinished(folder, [FILE_NAME])
    const bytes = await readFile(path).catch(ignoring('ENOENT'))
    if (bytes === undefined) {
      const log = new LeaseLog(folder, await createFile(folder, []))
      return { log, recovery: { tornBytes: 0 } }
    }
    const file = await open(path, 'r+')
    try {
      const { salt, frames } = readHeader(path, bytes)
      const log = new LeaseLog(folder, { file, salt, length: HEADER_BYTES })
      log.#recover(path, bytes, frames)
      const tornBytes = bytes.length - log.#length
      if (tornBytes > 0) {
        await file.truncate(log.#length)
        await file.datasync()
      }
      return { log, recovery: { tornBytes } }
    } catch (error) {
      await file.close()
      throw error
    }
  }

  private constructor(
    folder: string,
    start: { readonly file: FileHandle; readonly salt: number; readonly length: number },
  ) {
    this.#folder = folder
    this.#file = start.file
    this.#salt = start.salt
    this.#length = start.length
    this.#compactedLength = start.length
  }

  get path(): string {
    return join(this.#folder, FILE_NAME)
  }

  /** The durable entries, by name. */
  get entries(): ReadonlyMap<string, LeaseEntry> {
    return this.#durable
  }

  /**
   * Appends entries and resolves when all are durable. The last entry of a name wins.
   *
   * @param entries - at most {@link LOG_BATCH_ENTRIES_MAX}
   * @throws {LeaseLogWriteError} none was written, or with `doubt` the outcome is unknown
   */
  async append(entries: readonly LeaseEntry[]): Promise<void> {
    if (this.#isInDoubt) throw new LeaseLogWriteError(this.path, false)
    const frame = sealFrame(this.#salt, this.#number + 1, encodeEntries(entries))
    if (this.#length + frame.length > LOG_BYTES_MAX) {
      throw new LeaseLogWriteError(this.path, false, { cause: new Error('the log is full') })
    }
    try {
      await writeAll(this.#file, frame, this.#length)
    } catch (cause) {
      await this.#undo(cause)
      throw new LeaseLogWriteError(this.path, false, { cause })
    }
    try {
      await this.#file.datasync()
    } catch (cause) {
      // After a failed flush the kernel may have dropped the pages, so a retry cannot be trusted.
      this.#isInDoubt = true
      throw new LeaseLogWriteError(this.path, true, { cause })
    }
    this.#number++
    this.#length += frame.length
    for (const entry of entries) this.#durable.set(entry.name, entry)
  }

  /** Durably truncates what a failed write left. */
  async #undo(cause: unknown): Promise<void> {
    try {
      await this.#file.truncate(this.#length)
      await this.#file.datasync()
    } catch {
      this.#isInDoubt = true
      throw new LeaseLogWriteError(this.path, true, { cause })
    }
  }

  get isCompactionDue(): boolean {
    const floor = Math.max(COMPACT_BYTES_MIN, this.#compactedLength * COMPACT_GROWTH)
    return !this.#isInDoubt && this.#length >= floor
  }

  /**
   * Replaces the log with a new file of the entries that must be kept.
   *
   * @throws {LeaseLogWriteError} the old log stays in use, or with `doubt` neither does
   */
  async compact(): Promise<void> {
    const salt = randomBytes(4).readUInt32BE()
    const frames: Buffer[] = []
    for (const name of forgettableNames([...this.#durable.values()])) this.#durable.delete(name)
    const all = [...this.#durable.values()]
    let number = 0
    for (let i = 0; i < all.length; i += LOG_BATCH_ENTRIES_MAX) {
      const payload = encodeEntries(all.slice(i, i + LOG_BATCH_ENTRIES_MAX))
      frames.push(sealFrame(salt, ++number, payload))
    }
    // Even if this fails, the next attempt waits for more growth.
    this.#compactedLength = this.#length
    try {
      const created = await createFile(this.#folder, frames, salt)
      await this.#file.close()
      this.#file = created.file
      this.#salt = salt
      this.#number = number
      this.#length = created.length
      this.#compactedLength = created.length
    } catch (cause) {
      this.#isInDoubt = cause instanceof FolderSyncError
      throw new LeaseLogWriteError(this.path, this.#isInDoubt, { cause })
    }
  }

  async close(): Promise<void> {
    await this.#file.close()
  }

  /** @param framesMin - the number of initial frames, which were durable before the rename */
  #recover(path: string, bytes: Buffer, framesMin: number): void {
    for (;;) {
      const frame = frameAt(bytes, this.#length, this.#salt)
      if (frame === undefined || frame.number !== this.#number + 1) break
      let entries: LeaseEntry[]
      try {
        entries = decodeEntries(frame.payload)
      } catch (cause) {
        throw new LeaseLogCorruptError(path, this.#length, 'an entry is not readable', { cause })
      }
      for (const entry of entries) this.#durable.set(entry.name, entry)
      this.#number = frame.number
      this.#length = frame.end
    }
    if (this.#number < framesMin) {
      const what = `${this.#number} of ${framesMin} first records are valid`
      throw new LeaseLogCorruptError(path, this.#length, what)
    }
    this.#compactedLength = this.#length
    for (let offset = this.#length; offset < bytes.length; offset++) {
      const later = frameAt(bytes, offset, this.#salt)
      if (later === undefined || later.number <= this.#number) continue
      throw new LeaseLogCorruptError(path, this.#length, `a valid record follows at ${offset}`)
    }
  }
}

function readHeader(path: string, bytes: Buffer): { salt: number; frames: number } {
  if (bytes.length < HEADER_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new LeaseLogCorruptError(path, 0, 'the lease log header is missing')
  }
  const [version, salt, frames, sum] = [8, 12, 16, 20].map((offset) => bytes.readUInt32BE(offset))
  if (sum !== crc32(bytes.subarray(0, 20))) {
    throw new LeaseLogCorruptError(path, 0, 'the header checksum is wrong')
  }
  if (version !== VERSION) {
    throw new LeaseLogCorruptError(path, MAGIC.length, `version ${version}, expected ${VERSION}`)
  }
  return { salt: salt ?? 0, frames: frames ?? 0 }
}

function encodeHeader(salt: number, frames: number): Buffer {
  const head = Buffer.alloc(HEADER_BYTES)
  MAGIC.copy(head)
  head.writeUInt32BE(VERSION, 8)
  head.writeUInt32BE(salt, 12)
  head.writeUInt32BE(frames, 16)
  head.writeUInt32BE(crc32(head.subarray(0, 20)), 20)
  return head
}

/** Atomically creates the log file. */
async function createFile(
  folder: string,
  frames: readonly Buffer[],
  salt: number = randomBytes(4).readUInt32BE(),
): Promise<{ file: FileHandle; salt: number; length: number }> {
  const bytes = Buffer.concat([encodeHeader(salt, frames.length), ...frames])
  const file = await createWholeFile(join(folder, FILE_NAME), bytes)
  return { file, salt, length: bytes.length }
}

function encodeEntries(entries: readonly LeaseEntry[]): Uint8Array {
  return encode(entries.map(encodeLeaseEntry))
}

/** @throws {LeaseFrameError} */
function decodeEntries(payload: Uint8Array): LeaseEntry[] {
  const items: unknown = decode(payload)
  if (!Array.isArray(items)) throw new LeaseFrameError('entries must be an array')
  return items.map((item: unknown) => {
    if (!(item instanceof Uint8Array)) throw new LeaseFrameError('an entry must be bytes')
    return decodeLeaseEntry(item)
  })
}

function sealFrame(salt: number, number: number, payload: Uint8Array): Buffer {
  const frame = Buffer.alloc(FRAME_HEADER_BYTES + payload.length)
  frame.writeUInt32BE(payload.length, 0)
  frame.writeUInt32BE(number >>> 0, 4)
  frame.set(payload, FRAME_HEADER_BYTES)
  frame.writeUInt32BE(checksum(salt, frame, payload.length), 8)
  return frame
}

/** Computes a frame's CRC-32, skipping its checksum field. */
function checksum(salt: number, frame: Buffer, length: number): number {
  const start = crc32(frame.subarray(0, 8), salt)
  return crc32(frame.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + length), start)
}

function frameAt(bytes: Buffer, offset: number, salt: number): Frame | undefined {
  if (offset + FRAME_HEADER_BYTES > bytes.length) return undefined
  const length = bytes.readUInt32BE(offset)
  const end = offset + FRAME_HEADER_BYTES + length
  if (length === 0 || length > FRAME_PAYLOAD_BYTES_MAX || end > bytes.length) return undefined
  const frame = bytes.subarray(offset, end)
  if (frame.readUInt32BE(8) !== checksum(salt, frame, length)) return undefined
  return { number: frame.readUInt32BE(4), payload: frame.subarray(FRAME_HEADER_BYTES), end }
}
