/**
 * An append-only file with one frame per write. Integers are little-endian.
 *
 * ```
 * head:   "MYCVOTES", version u32, the seed of the vote key (32), salt u32, CRC-32 of these
 * frame:  length u32, CRC-32 of the body, CRC-32 of these two from the salt on, body
 * body:   for each record its height u48, its length u32, its bytes
 * ```
 *
 * The salt is secret, so a peer's bytes in a record cannot pass for the start of a frame.
 */
import { randomBytes } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { readAll, writeAll } from '@mycelium/disk'
import { createSigner, type Signer } from '@mycelium/identity'
import { VoteFolderError } from './errors.ts'
import type { StoredRecord } from './vote-store.ts'

const MAGIC = 'MYCVOTES'
const VERSION = 1
export const HEAD_BYTES = 52
const FRAME_HEAD_BYTES = 12
const RECORD_HEAD_BYTES = 10
const SEARCH_BYTES = 65_536

export function damaged(path: string, why: string): VoteFolderError {
  return new VoteFolderError(
    `${path} is damaged: ${why}. Move the directory away and let the members decide a new seat; ` +
      'never restore it, because a member that has forgotten a vote may contradict it',
  )
}

/** Returns the header of a new journal, with a new vote key. */
export function newHead(): Buffer {
  const head = randomBytes(HEAD_BYTES)
  head.write(MAGIC)
  head.writeUInt32LE(VERSION, 8)
  head.writeUInt32LE(crc32(head.subarray(0, 48)), 48)
  return head
}

export async function readAt(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length)
  return bytes.subarray(0, await readAll(file, bytes, offset))
}

export class Journal {
  readonly path: string
  readonly signer: Signer
  sizeBytes: number
  readonly #file: FileHandle
  readonly #salt: number

  /**
   * Opens a journal.
   * @param file - must be opened in write-through mode
   */
  static async open(path: string, file: FileHandle): Promise<Journal> {
    const head = await readAt(file, 0, HEAD_BYTES)
    if (head.length < HEAD_BYTES || head.toString('latin1', 0, 8) !== MAGIC) {
      throw damaged(path, 'it is not a vote journal')
    }
    const version = head.readUInt32LE(8)
    if (version > VERSION) {
      throw new VoteFolderError(
        `${path} has version ${version}, not ${VERSION}: update this program`,
      )
    }
    if (crc32(head.subarray(0, 48)) !== head.readUInt32LE(48)) throw damaged(path, 'in its header')
    return new Journal(path, file, head, (await file.stat()).size)
  }

  private constructor(path: string, file: FileHandle, head: Buffer, sizeBytes: number) {
    this.path = path
    this.signer = createSigner(head.subarray(12, 44))
    this.sizeBytes = sizeBytes
    this.#file = file
    this.#salt = head.readUInt32LE(44)
    head.fill(0)
  }

  async append(records: readonly StoredRecord[]): Promise<void> {
    const length = records.reduce((sum, { data }) => sum + RECORD_HEAD_BYTES + data.length, 0)
    const frame = Buffer.alloc(FRAME_HEAD_BYTES + length)
    let at = FRAME_HEAD_BYTES
    for (const { height, data } of records) {
      at = frame.writeUInt32LE(data.length, frame.writeUIntLE(height, at, 6))
      frame.set(data, at)
      at += data.length
    }
    frame.writeUInt32LE(length, 0)
    frame.writeUInt32LE(crc32(frame.subarray(FRAME_HEAD_BYTES)), 4)
    frame.writeUInt32LE(crc32(frame.subarray(0, 8), this.#salt), 8)
    await writeAll(this.#file, frame, this.sizeBytes)
    this.sizeBytes += frame.length
  }

  /** Reads the frame at an offset, or returns undefined if no complete frame starts there. */
  async frameAt(offset: number): Promise<{ records: StoredRecord[]; end: number } | undefined> {
    const head = await readAt(this.#file, offset, FRAME_HEAD_BYTES)
    if (!this.#beginsFrame(head, 0)) return undefined
    const end = offset + FRAME_HEAD_BYTES + head.readUInt32LE(0)
    if (end > this.sizeBytes) return undefined
    const body = await readAt(this.#file, offset + FRAME_HEAD_BYTES, head.readUInt32LE(0))
    if (crc32(body) !== head.readUInt32LE(4)) return undefined
    const records: StoredRecord[] = []
    for (let at = 0; at < body.length;) {
      const next = at + RECORD_HEAD_BYTES + body.readUInt32LE(at + 6)
      records.push({
        height: body.readUIntLE(at, 6),
        data: body.subarray(at + RECORD_HEAD_BYTES, next),
      })
      at = next
    }
    return { records, end }
  }

  /**
   * Truncates a write that a crash has torn; none of its votes was sent. If another write follows
   * it, the cause was no crash, and this throws.
   */
  async cutAt(offset: number): Promise<void> {
    for (let from = offset; from < this.sizeBytes; from += SEARCH_BYTES) {
      const bytes = await readAt(this.#file, from, SEARCH_BYTES + FRAME_HEAD_BYTES)
      for (let at = 0; at < Math.min(SEARCH_BYTES, bytes.length); at++) {
        if (!this.#beginsFrame(bytes, at)) continue
        const end = from + at + FRAME_HEAD_BYTES + bytes.readUInt32LE(at)
        if (from + at > offset || end < this.sizeBytes)
          throw damaged(this.path, `at byte ${offset}`)
      }
    }
    await this.#file.truncate(offset)
    // Sync even a complete last frame, whose writer may have died before it reached the disk.
    await this.#file.sync()
    this.sizeBytes = offset
  }

  #beginsFrame(bytes: Buffer, at: number): boolean {
    if (at + FRAME_HEAD_BYTES > bytes.length) return false
    const length = bytes.readUInt32LE(at)
    if (length === 0 || length > this.sizeBytes) return false
    return crc32(bytes.subarray(at, at + 8), this.#salt) === bytes.readUInt32LE(at + 8)
  }
}
