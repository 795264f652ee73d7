/**
 * An append-only file of opaque frames, each durable before the next is written.
 *
 * The header (40 bytes) is 8 bytes of magic, u32 version, u32 count of the initial frames, 8 random
 * bytes of salt, and the first 16 bytes of the SHA-256 of all that. A frame is u32 payload length,
 * u32 sequence number (from 1), the first 16 bytes of the SHA-256 of salt, length, number and
 * payload, and then the payload. Integers are big-endian.
 *
 * Damage with no valid frame after it is taken for a torn, unacknowledged write, and is truncated
 * on opening; damage to the last frame looks the same. Damage before a valid frame, or in the
 * initial frames, is an error. The salt keeps a payload from passing for a frame, because the
 * authors of payloads do not know it.
 */
import { createHash, randomBytes } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { FolderSyncError, createWholeFile, writeAll } from '@mycelium/disk'
import { IdentityDamagedError, IdentityFullError, IdentityWriteError } from '../disk-errors.ts'
import { openPrivateFile } from './private-paths.ts'

const VERSION = 1
const HEADER_BYTES = 40
const FRAME_HEADER_BYTES = 24
const SUM_BYTES = 16

export interface FrameLogInit {
  readonly path: string
  /** The file's magic string, 8 characters. */
  readonly magic: string
  /** The maximum size of a payload. */
  readonly payloadBytesMax: number
  /** The maximum size of the file. */
  readonly bytesMax: number
  /** If true, a torn tail is left in place, and the caller must not write. */
  readonly isReadOnly?: boolean
}

interface Frame {
  readonly number: number
  readonly payload: Buffer
  readonly end: number
}

export interface FrameLogRecovery {
  /** The payloads of all frames, in order, as views of one buffer. */
  readonly payloads: readonly Uint8Array[]
  /** The size of the torn tail that was dropped, or 0. */
  readonly tornBytes: number
}

/** An open log. Calls must not overlap. */
export class FrameLog {
  readonly #init: FrameLogInit
  #file: FileHandle | undefined
  #salt: Buffer = Buffer.alloc(0)
  #number = 0
  #length = 0
  /** True once the file's content is unknown. Nothing more is written then. */
  #isInDoubt = false

  /**
   * Opens the log and reads its file, if any; the first frame creates it. The caller must hold the
   * directory's lock.
   *
   * @throws {IdentityDamagedError} durable data is damaged
   * @throws {IdentityUnsafePathError}
   */
  static async open(init: FrameLogInit): Promise<{ log: FrameLog; recovery: FrameLogRecovery }> {
    const log = new FrameLog(init)
    const file = await openPrivateFile(init.path, { access: init.isReadOnly ? 'read' : 'write' })
    if (file === undefined) return { log, recovery: { payloads: [], tornBytes: 0 } }
    try {
      return { log, recovery: await log.#recover(file) }
    } catch (error) {
      await file.close()
      throw error
    }
  }

  private constructor(init: FrameLogInit) {
    this.#init = init
  }

  get bytes(): number {
    return this.#length
  }

  /**
   * Appends a payload, and resolves when it is durable.
   *
   * @throws {IdentityWriteError} the write failed, or with `doubt` its outcome is unknown
   * @throws {IdentityFullError} the file would exceed its limit
   */
  async append(payload: Uint8Array): Promise<void> {
    const { path, bytesMax } = this.#init
    if (this.#isInDoubt) throw new IdentityWriteError(path, false)
    if (this.#file === undefined) return await this.replace([payload])
    const frame = sealFrame(this.#salt, this.#number + 1, payload)
    if (this.#length + frame.length > bytesMax) {
      throw new IdentityFullError(`bytes in ${path}`, bytesMax)
    }
    try {
      await writeAll(this.#file, frame, this.#length)
    } catch (cause) {
      await this.#undo(this.#file, cause)
      throw new IdentityWriteError(path, false, { cause })
    }
    try {
      await this.#file.datasync()
    } catch (cause) {
      // After a failed flush the kernel may have dropped the pages, so a retry cannot be trusted.
      this.#isInDoubt = true
      throw new IdentityWriteError(path, true, { cause })
    }
    this.#number++
    this.#length += frame.length
  }

  /**
   * Rewrites the file with only these payloads. It needs space for both files meanwhile.
   *
   * @throws {IdentityWriteError} the old file stays in use, or with `doubt` neither does
   * @throws {IdentityFullError} the file would exceed its limit
   */
  async replace(payloads: readonly Uint8Array[]): Promise<void> {
    const { path, magic, bytesMax } = this.#init
    if (this.#isInDoubt) throw new IdentityWriteError(path, false)
    const salt = randomBytes(8)
    const frames = payloads.map((payload, index) => sealFrame(salt, index + 1, payload))
    const bytes = Buffer.concat([encodeHeader(magic, frames.length, salt), ...frames])
    if (bytes.length > bytesMax) throw new IdentityFullError(`bytes in ${path}`, bytesMax)
    const former = this.#file
    try {
      this.#file = await createWholeFile(path, bytes)
    } catch (cause) {
      this.#isInDoubt = cause instanceof FolderSyncError
      throw new IdentityWriteError(path, this.#isInDoubt, { cause })
    }
    this.#salt = salt
    this.#number = frames.length
    this.#length = bytes.length
    await former?.close()
  }

  async close(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    this.#isInDoubt = true
  }

  /** Durably truncates what a failed write left. */
  async #undo(file: FileHandle, cause: unknown): Promise<void> {
    try {
      await file.truncate(this.#length)
      await file.datasync()
    } catch {
      this.#isInDoubt = true
      throw new IdentityWriteError(this.#init.path, true, { cause })
    }
  }

  async #recover(file: FileHandle): Promise<FrameLogRecovery> {
    const { path, bytesMax, payloadBytesMax } = this.#init
    const { size } = await file.stat()
    if (size > bytesMax) throw new IdentityDamagedError(path, bytesMax, `${size} bytes`)
    const bytes = Buffer.alloc(size)
    const { bytesRead } = await file.read(bytes, 0, size, 0)
    if (bytesRead < size) throw new IdentityDamagedError(path, bytesRead, 'the file ends here')
    const { salt, frames } = readHeader(this.#init, bytes)
    const payloads: Uint8Array[] = []
    let length = HEADER_BYTES
    for (;;) {
      const frame = frameAt(bytes, length, {
        salt,
        payloadBytesMax,
        numberMin: payloads.length + 1,
      })
      if (frame === undefined || frame.number !== payloads.length + 1) break
      payloads.push(frame.payload)
      length = frame.end
    }
    if (payloads.length < frames) {
      const what = `${payloads.length} of ${frames} first records are valid`
      throw new IdentityDamagedError(path, length, what)
    }
    const numberMin = payloads.length + 1
    for (let offset = length; offset < size; offset++) {
      if (frameAt(bytes, offset, { salt, payloadBytesMax, numberMin }) === undefined) continue
      throw new IdentityDamagedError(path, length, `a valid record follows at byte ${offset}`)
    }
    if (size > length && !this.#init.isReadOnly) {
      await file.truncate(length)
      await file.datasync()
    }
    this.#file = file
    this.#salt = salt
    this.#number = payloads.length
    this.#length = length
    return { payloads, tornBytes: size - length }
  }
}

function encodeHeader(magic: string, frames: number, salt: Buffer): Buffer {
  const header = Buffer.alloc(HEADER_BYTES)
  header.write(magic, 0, 8, 'latin1')
  header.writeUInt32BE(VERSION, 8)
  header.writeUInt32BE(frames, 12)
  salt.copy(header, 16)
  sum(header.subarray(0, 24)).copy(header, 24)
  return header
}

function readHeader(
  { path, magic }: FrameLogInit,
  bytes: Buffer,
): { readonly salt: Buffer; readonly frames: number } {
  if (bytes.length < HEADER_BYTES || bytes.toString('latin1', 0, 8) !== magic) {
    throw new IdentityDamagedError(path, 0, `no header of ${magic}`)
  }
  if (!sum(bytes.subarray(0, 24)).equals(bytes.subarray(24, HEADER_BYTES))) {
    throw new IdentityDamagedError(path, 0, 'the header checksum is wrong')
  }
  const version = bytes.readUInt32BE(8)
  if (version !== VERSION) {
    throw new IdentityDamagedError(path, 8, `version ${version}, expected ${VERSION}`)
  }
  return { salt: Buffer.from(bytes.subarray(16, 24)), frames: bytes.readUInt32BE(12) }
}

function sealFrame(salt: Buffer, number: number, payload: Uint8Array): Buffer {
  const frame = Buffer.alloc(FRAME_HEADER_BYTES + payload.length)
  frame.writeUInt32BE(payload.length, 0)
  frame.writeUInt32BE(number, 4)
  frame.set(payload, FRAME_HEADER_BYTES)
  sum(salt, frame.subarray(0, 8), payload).copy(frame, 8)
  return frame
}

/** Returns the frame at `offset`, or `undefined` if it is invalid or below `numberMin`. */
function frameAt(
  bytes: Buffer,
  offset: number,
  {
    salt,
    payloadBytesMax,
    numberMin,
  }: {
    readonly salt: Buffer
    readonly payloadBytesMax: number
    readonly numberMin: number
  },
): Frame | undefined {
  if (offset + FRAME_HEADER_BYTES > bytes.length) return undefined
  const length = bytes.readUInt32BE(offset)
  const number = bytes.readUInt32BE(offset + 4)
  const start = offset + FRAME_HEADER_BYTES
  const end = start + length
  // Skipped frames would need space in the file, which is a cheap check before hashing.
  const numberMax = numberMin + Math.floor(bytes.length / FRAME_HEADER_BYTES)
  if (length > payloadBytesMax || end > bytes.length) return undefined
  if (number < numberMin || number > numberMax) return undefined
  const payload = bytes.subarray(start, end)
  const expected = sum(salt, bytes.subarray(offset, offset + 8), payload)
  if (!expected.equals(bytes.subarray(offset + 8, start))) return undefined
  return { number, payload, end }
}

function sum(...parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return hash.digest().subarray(0, SUM_BYTES)
}
