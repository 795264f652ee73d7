/**
 * The frame format of the append-only log files. A frame is atomic, and the next one is written
 * only after it is durable.
 *
 * The header has 20 bytes, little-endian: u32 content length, u64 sequence number (consecutive
 * across the whole log), u32 checksum of the content, and u32 checksum of these 16 bytes. Checksums
 * are seeded with the disk's secret salt, so that content cannot be crafted to look like a frame.
 * The content follows, padded with 0xff to a multiple of the alignment.
 *
 * A crash may leave a torn tail: a truncated frame, or sectors that are still zero. It was never
 * acknowledged and is dropped. Any other mismatch is corruption, and so is a bad frame followed by
 * a later one. Corruption in the very last frame cannot be told from a torn write if that frame has
 * an all-zero sector.
 */
import { LogCorruptError } from '../errors.ts'
import type { ByteWriter } from './bytes.ts'

const HEAD_BYTES = 20
const SUMMED_BYTES = 16
/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512
/** The padding is not zero, so that a frame's last sector shows whether it was written. */
const PADDING = 0xff
const EMPTY_HEAD = new Uint8Array(HEAD_BYTES)
const U32 = 2 ** 32

/** An incremental 32-bit checksum: `checksum(b, checksum(a, seed))` covers a followed by b. */
export type Checksum = (bytes: Uint8Array, seed: number) => number

export interface FrameFormat {
  readonly checksum: Checksum
  /** The disk's secret 32-bit checksum seed. */
  readonly salt: number
  /** Each frame starts at a multiple of this many bytes. */
  readonly alignment: number
}

export interface Frame {
  /** The file offset of the frame's first byte. */
  readonly offset: number
  /** A view into the file's bytes. */
  readonly content: Uint8Array
}

/** Clears the writer and reserves a frame header. The caller then writes the content. */
export function beginFrame(writer: ByteWriter): void {
  writer.clear()
  writer.raw(EMPTY_HEAD)
}

/** Returns the padded size of the frame in the writer. */
export function frameBytes({ length }: ByteWriter, { alignment }: FrameFormat): number {
  return Math.ceil(length / alignment) * alignment
}

/** Pads the frame and fills in its header. Returns a view of the writer's bytes. */
export function endFrame(
  writer: ByteWriter,
  { format, number }: { readonly format: FrameFormat; readonly number: number },
): Uint8Array {
  const { checksum, salt } = format
  const end = writer.length
  writer.raw(new Uint8Array(frameBytes(writer, format) - end).fill(PADDING))
  const bytes = writer.view
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  view.setUint32(0, end - HEAD_BYTES, true)
  setUint64(view, 4, number)
  view.setUint32(12, checksum(bytes.subarray(HEAD_BYTES, end), salt), true)
  view.setUint32(SUMMED_BYTES, checksum(bytes.subarray(0, SUMMED_BYTES), salt), true)
  return bytes
}

/** Writes a safe integer as 8 bytes, little-endian. */
export function setUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value % U32, true)
  view.setUint32(at + 4, Math.floor(value / U32), true)
}

export function getUint64(view: DataView, at: number): number {
  return view.getUint32(at + 4, true) * U32 + view.getUint32(at, true)
}

export interface ReadFrames {
  readonly frames: readonly Frame[]
  /** The offset of the next frame. Anything after it is torn and must be zeroed before a write. */
  readonly end: number
  /** The sequence number of the next frame, or `undefined` if it is unknown. */
  readonly number: number | undefined
}

/**
 * Reads the frames of a file from offset `begin`, a multiple of the alignment.
 *
 * @param file - the file name, for errors
 * @param number - the expected number of the first frame, or `undefined` to accept any
 * @throws {LogCorruptError} `ERR_RAFT_LOG_CORRUPT` for any damage other than a torn tail
 */
export function readFrames(
  bytes: Uint8Array,
  {
    format,
    file,
    begin,
    number,
  }: {
    readonly format: FrameFormat
    readonly file: string
    readonly begin: number
    readonly number: number | undefined
  },
): ReadFrames {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const frames: Frame[] = []
  const { alignment } = format
  let expected = number
  let at = begin
  while (at + HEAD_BYTES <= bytes.length) {
    const head = headAt({ bytes, view, at, format })
    if (head === undefined) {
      if (hasZeroSector(bytes, at, at + HEAD_BYTES)) break
      throw new LogCorruptError(file, at)
    }
    if (expected !== undefined && head.number !== expected) {
      throw new LogCorruptError(file, at, `expected record ${expected}, found ${head.number}`)
    }
    const content = bytes.subarray(at + HEAD_BYTES, at + HEAD_BYTES + head.length)
    if (content.length < head.length) break
    const next = at + Math.ceil((HEAD_BYTES + head.length) / alignment) * alignment
    if (format.checksum(content, format.salt) !== head.sum) {
      if (hasZeroSector(bytes, at, Math.min(next, bytes.length))) break
      throw new LogCorruptError(file, at)
    }
    frames.push({ offset: at, content })
    expected = head.number + 1
    at = next
  }
  checkNoneFollows({ bytes, view, at, format, file, expected })
  return { frames, end: at, number: expected }
}

interface FramePosition {
  readonly bytes: Uint8Array
  readonly view: DataView
  readonly at: number
  readonly format: FrameFormat
}

interface FrameHead {
  readonly length: number
  readonly number: number
  readonly sum: number
}

/** Returns the frame header at an offset, or `undefined` if its checksum does not match. */
function headAt({ bytes, view, at, format }: FramePosition): FrameHead | undefined {
  const summed = bytes.subarray(at, at + SUMMED_BYTES)
  if (view.getUint32(at + SUMMED_BYTES, true) !== format.checksum(summed, format.salt)) {
    return undefined
  }
  return {
    length: view.getUint32(at, true),
    number: getUint64(view, at + 4),
    sum: view.getUint32(at + 12, true),
  }
}

/** Throws if a later frame exists, which proves that the bad one was once durable. */
function checkNoneFollows({
  file,
  expected,
  ...place
}: FramePosition & { readonly file: string; readonly expected: number | undefined }): void {
  const { bytes, at, format } = place
  for (let later = at + format.alignment; later + HEAD_BYTES <= bytes.length;) {
    const head = headAt({ ...place, at: later })
    if (head !== undefined && (expected === undefined || head.number > expected)) {
      throw new LogCorruptError(file, at, `record ${head.number} follows at byte ${later}`)
    }
    later += format.alignment
  }
}

/** Detects a torn write: unsynced sectors may still be zero, while synced ones never revert. */
function hasZeroSector(bytes: Uint8Array, begin: number, end: number): boolean {
  for (let from = begin; from < end;) {
    const to = Math.min(end, from + SECTOR_BYTES - (from % SECTOR_BYTES))
    if (bytes.subarray(from, to).every((byte) => byte === 0)) return true
    from = to
  }
  return false
}
