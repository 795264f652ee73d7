/**
 * The records of a block log, and its checkpoint. Numbers are little-endian.
 *
 * | offset | field of a record                                         |
 * | ------ | --------------------------------------------------------- |
 * | 0      | u32: the CRC-32 of the rest of the record                 |
 * | 4      | u32: that field of the record before it in the file       |
 * | 8      | 2 u32: the head that its chunk had before                 |
 * | 16     | u32: the number of its first block                        |
 * | 20     | u16: the number of blocks, which are all in the one chunk |
 * | 22     | u16: its kind                                             |
 * | 24     | the blocks, if the kind is `data`                         |
 */
import { crc32 } from 'node:zlib'
import { BLOCK_BYTES, CHUNK_BYTES } from '../constants.ts'
import { chunkOf, maskOf, type Run } from './block-mask.ts'

export const HEADER_BYTES = 24
export const CHECKPOINT_BYTES = 16
const KINDS = ['data', 'zeroes', 'damaged'] as const
const HAS_DATA = 2 ** 16

/** What a log has of one chunk. */
export interface Head {
  /** The position of the chunk's last record in the log, below 2^47. */
  readonly position: number
  readonly mask: number
  /** False if all these blocks are zeroes. */
  readonly hasData: boolean
}

/** The end of the records, and the checksum of the last one. */
export interface LogEnd {
  readonly position: number
  readonly sum: number
}

/** The first record follows the block that holds the checkpoint. */
const EMPTY_LOG: LogEnd = { position: BLOCK_BYTES, sum: 0 }

export interface SavedRun extends Run {
  readonly kind: (typeof KINDS)[number]
}

export interface RecordHeader extends SavedRun {
  readonly sum: number
  readonly sumBefore: number
  readonly headBefore: Head
}

export const encodeHead = ({ position, mask, hasData }: Head): readonly [number, number] => [
  position % 2 ** 32,
  Math.floor(position / 2 ** 32) * 2 * HAS_DATA + (hasData ? HAS_DATA : 0) + mask,
]

export const decodeHead = (low = 0, high = 0): Head => ({
  position: Math.floor(high / (2 * HAS_DATA)) * 2 ** 32 + low,
  mask: high % HAS_DATA,
  hasData: (high & HAS_DATA) !== 0,
})

/** Returns the head that a chunk has after a record at this position. */
export const headAfter = (before: Head, run: SavedRun, position: number): Head => ({
  position,
  mask: before.mask | maskOf(chunkOf(run.offset), run),
  hasData: before.hasData || run.kind !== 'zeroes',
})

export const recordBytesOf = ({ kind, length }: SavedRun): number =>
  HEADER_BYTES + (kind === 'data' ? length : 0)

export const sumOfRecord = (record: Buffer): number => crc32(record.subarray(4))

/** Fills in the header of a record that has its blocks, and returns its checksum. */
export function sealRecord(
  record: Buffer,
  run: SavedRun,
  before: { readonly sum: number; readonly head: Head },
): number {
  const [low, high] = encodeHead(before.head)
  record.writeUInt32LE(before.sum, 4)
  record.writeUInt32LE(low, 8)
  record.writeUInt32LE(high, 12)
  record.writeUInt32LE(run.offset / BLOCK_BYTES, 16)
  record.writeUInt16LE(run.length / BLOCK_BYTES, 20)
  record.writeUInt16LE(KINDS.indexOf(run.kind), 22)
  const sum = sumOfRecord(record)
  record.writeUInt32LE(sum, 0)
  return sum
}

/** Returns undefined if the bytes cannot be a header. It does not verify the checksum. */
export function decodeHeader(bytes: Buffer): RecordHeader | undefined {
  const offset = bytes.readUInt32LE(16) * BLOCK_BYTES
  const length = bytes.readUInt16LE(20) * BLOCK_BYTES
  const kind = KINDS[bytes.readUInt16LE(22)]
  if (kind === undefined || length === 0 || (offset % CHUNK_BYTES) + length > CHUNK_BYTES)
    return undefined
  const headBefore = decodeHead(bytes.readUInt32LE(8), bytes.readUInt32LE(12))
  const [sum, sumBefore] = [bytes.readUInt32LE(0), bytes.readUInt32LE(4)]
  return { offset, length, kind, sum, sumBefore, headBefore }
}

/** Encodes a checkpoint: a CRC-32 of the rest, the checksum as u32, and the position as u64. */
export function encodeCheckpoint({ position, sum }: LogEnd): Buffer {
  const bytes = Buffer.alloc(CHECKPOINT_BYTES)
  bytes.writeUInt32LE(sum, 4)
  bytes.writeBigUInt64LE(BigInt(position), 8)
  bytes.writeUInt32LE(sumOfRecord(bytes), 0)
  return bytes
}

/** Returns the start of the log if there is no intact checkpoint. */
export function decodeCheckpoint(bytes: Buffer): LogEnd {
  if (bytes.readUInt32LE(0) !== sumOfRecord(bytes)) return EMPTY_LOG
  return { position: Number(bytes.readBigUInt64LE(8)), sum: bytes.readUInt32LE(4) }
}
