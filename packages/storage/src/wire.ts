/**
 * Requests and replies as bytes, little-endian. The header:
 *
 * | at | bytes | what |
 * | --- | --- | --- |
 * | 0 | 4 | CRC-32 of all that follows |
 * | 4 | 1 | version |
 * | 5 | 1 | type |
 * | 6 | 2 | flag, or which fault |
 * | 8 | 8 | id |
 * | 16 | 8 | offset, epoch, or loan |
 * | 24 | 8 | length, or size |
 */
import { VOLUME_EXTENTS_MAX } from '@mycelium/interface'
import { viewOf } from '@mycelium/interface/bytes'
import {
  BLOCK_BYTES,
  CHANGES_BYTES,
  LOAN_MIN,
  PIECE_BYTES,
  VOLUME_BYTES_MAX,
  ZEROES_BYTES,
} from './constants.ts'
import { REGION_BYTES } from './core/disk-history/disk-history.ts'
import { DiskMap } from './core/disk-history/disk-map.ts'
import type { Extent, Reply, Request, SnapshotRequest } from './core/messages.ts'
import { StorageFormatError } from './errors.ts'

export type Crc32 = (bytes: Uint8Array) => number

export interface Frame<Message> {
  readonly id: number
  readonly message: Message
}

const HEAD_BYTES = 32
export const FRAME_BYTES_MAX: number = HEAD_BYTES + PIECE_BYTES
const VERSION = 1
const REQUESTS = [
  'hello',
  'write',
  'zero',
  'grow',
  'read',
  'extents',
  'hashes',
  'flush',
  'marks',
  'unmark',
  'erase',
  'destroy',
  'lend',
  'snapshot',
  'snapshot-list',
  'snapshot-remove',
  'snapshot-read',
  'snapshot-extents',
  'snapshot-changes',
  'snapshot-check',
  'snapshot-repair',
] as const
const REPLIES = [
  'done',
  'welcome',
  'data',
  'layout',
  'hashed',
  'marked',
  'fault',
  'listed',
  'checked',
] as const
const FIRST_REPLY = 128
const FAULTS = ['fenced', 'full', 'failed', 'damaged', 'broken', 'missing'] as const
const KINDS = ['data', 'zero', 'hole'] as const
/** The optional third word of a `welcome`. Older releases ignore it. */
const AHEAD = 'ahead'
const LENGTHS_MAX = {
  read: PIECE_BYTES,
  hashes: REGION_BYTES,
  extents: VOLUME_BYTES_MAX,
  'snapshot-read': PIECE_BYTES,
  'snapshot-extents': VOLUME_BYTES_MAX,
}
/** The pattern of disk ids, boot ids, snapshot ids and hashes. */
export const WORD: RegExp = /^[\w-]{0,36}$/

type AnyRequest = Request | SnapshotRequest

interface Fields {
  readonly flag: number
  readonly offset: number | bigint
  readonly length: number
  readonly bytes: Uint8Array
}

export function encodeFrame({ id, message }: Frame<AnyRequest | Reply>, crc32: Crc32): Uint8Array {
  const { flag = 0, offset = 0, length = 0, bytes = [] } = fieldsOf(message)
  const asked = REQUESTS.findIndex((type) => type === message.type)
  const frame = new Uint8Array(HEAD_BYTES + bytes.length)
  const view = viewOf(frame)
  frame[4] = VERSION
  frame[5] = asked >= 0 ? asked : FIRST_REPLY + REPLIES.findIndex((type) => type === message.type)
  view.setUint16(6, flag, true)
  view.setBigUint64(8, BigInt(id), true)
  view.setBigUint64(16, BigInt(offset), true)
  view.setBigUint64(24, BigInt(length), true)
  frame.set(bytes, HEAD_BYTES)
  view.setUint32(0, crc32(frame.subarray(4)), true)
  return frame
}

function fieldsOf(message: AnyRequest | Reply): Partial<Fields> {
  switch (message.type) {
    case 'hello': {
      const { isNew, epoch, sizeBytes, disk } = message
      return { flag: Number(isNew), offset: epoch, length: sizeBytes, bytes: encodeWords([disk]) }
    }
    case 'write':
    case 'read':
    case 'extents':
    case 'hashes':
    case 'data':
    case 'checked':
      return message
    case 'zero':
      return { ...message, flag: Number(message.mayUnmap) }
    case 'grow':
      return { length: message.sizeBytes }
    case 'lend':
      return { offset: message.loan }
    case 'unmark':
      return encodeRegions(message.keep)
    case 'marked':
      return encodeRegions(message.regions)
    case 'welcome':
      return {
        flag: Number(message.keepsSnapshots),
        bytes: encodeWords([message.disk, message.boot, ...(message.mayBeAhead ? [AHEAD] : [])]),
      }
    case 'snapshot':
    case 'snapshot-remove':
    case 'snapshot-read':
    case 'snapshot-extents':
    case 'snapshot-check':
      return { ...message, bytes: encodeWords([message.snapshot]) }
    case 'snapshot-repair':
      return {
        ...message,
        bytes: Uint8Array.from([...message.bytes, ...encodeWords([message.snapshot])]),
      }
    case 'snapshot-changes':
      return { ...message, bytes: encodeWords([message.snapshot, message.since]) }
    case 'listed':
      return { bytes: encodeWords(message.snapshots) }
    case 'hashed':
      return { bytes: encodeWords(message.hashes) }
    case 'layout':
      return { bytes: encodeExtents(message.extents) }
    case 'fault':
      return { flag: FAULTS.indexOf(message.fault) }
    case 'flush':
    case 'marks':
    case 'erase':
    case 'destroy':
    case 'snapshot-list':
    case 'done':
      return {}
  }
}

/** @throws {StorageFormatError} `ERR_STORAGE_FORMAT` */
export function decodeRequest(frame: Uint8Array, crc32: Crc32): Frame<AnyRequest> {
  const head = decodeHead(frame, crc32)
  return { id: head.id, message: requestOf(oneOf(REQUESTS, head.type), head) }
}

/** @throws {StorageFormatError} `ERR_STORAGE_FORMAT` */
export function decodeReply(frame: Uint8Array, crc32: Crc32): Frame<Reply> {
  const head = decodeHead(frame, crc32)
  return { id: head.id, message: replyOf(oneOf(REPLIES, head.type - FIRST_REPLY), head) }
}

function decodeHead(frame: Uint8Array, crc32: Crc32): Fields & { id: number; type: number } {
  if (frame.length < HEAD_BYTES || frame.length > FRAME_BYTES_MAX) {
    throw new StorageFormatError(`a message of ${frame.length} bytes`)
  }
  const view = viewOf(frame)
  if (frame[4] !== VERSION) throw new StorageFormatError(`a message of version ${frame[4]}`)
  if (view.getUint32(0, true) !== crc32(frame.subarray(4))) {
    throw new StorageFormatError('a message with a wrong checksum')
  }
  return {
    type: view.getUint8(5),
    flag: view.getUint16(6, true),
    id: Number(view.getBigUint64(8, true)),
    offset: view.getBigUint64(16, true),
    length: inBlocks(view.getBigUint64(24, true)),
    bytes: frame.subarray(HEAD_BYTES),
  }
}

function requestOf(type: AnyRequest['type'], fields: Fields): AnyRequest {
  const { flag, offset, length, bytes } = fields
  const word = (index: number): string => oneOf(decodeWords(bytes), index)
  const range = (max: number) => ({ offset: inBlocks(offset), length: inBlocks(length, max) })
  switch (type) {
    case 'hello':
      return { type, epoch: BigInt(offset), sizeBytes: length, disk: word(0), isNew: flag === 1 }
    case 'write':
      if (length !== bytes.length) throw new StorageFormatError('a write of another length')
      return { type, offset: inBlocks(offset), length, bytes }
    case 'zero':
      return { type, ...range(ZEROES_BYTES), mayUnmap: flag === 1 }
    case 'read':
    case 'extents':
    case 'hashes':
      return { type, ...range(LENGTHS_MAX[type]) }
    case 'snapshot':
    case 'snapshot-remove':
      return { type, snapshot: word(0) }
    case 'snapshot-read':
    case 'snapshot-extents':
      return { type, ...range(LENGTHS_MAX[type]), snapshot: word(0) }
    case 'snapshot-changes':
      return { type, ...range(CHANGES_BYTES), snapshot: word(0), since: word(1) }
    case 'snapshot-check':
      return { type, offset: inBlocks(offset), snapshot: word(0) }
    case 'snapshot-repair': {
      if (length >= bytes.length) throw new StorageFormatError('a repair of another length')
      const snapshot = oneOf(decodeWords(bytes.subarray(length)), 0)
      return { type, offset: inBlocks(offset), length, snapshot, bytes: bytes.subarray(0, length) }
    }
    case 'grow':
      return { type, sizeBytes: length }
    case 'lend':
      if (offset < LOAN_MIN || offset >= 2 * LOAN_MIN)
        throw new StorageFormatError(`${offset} is not an id of a borrowed image`)
      return { type, loan: Number(offset) }
    case 'unmark':
      return { type, keep: decodeRegions(fields) }
    case 'flush':
    case 'marks':
    case 'erase':
    case 'destroy':
    case 'snapshot-list':
      return { type }
  }
}

function replyOf(type: Reply['type'], fields: Fields): Reply {
  const { flag, bytes } = fields
  switch (type) {
    case 'done':
      return { type }
    case 'welcome': {
      const words = decodeWords(bytes)
      const [disk, boot] = [oneOf(words, 0), oneOf(words, 1)]
      return { type, disk, boot, keepsSnapshots: flag === 1, mayBeAhead: words[2] === AHEAD }
    }
    case 'listed':
      return { type, snapshots: bytes.length === 0 ? [] : decodeWords(bytes) }
    case 'data':
      return { type, bytes }
    case 'checked':
      return { type, offset: inBlocks(fields.offset), length: inBlocks(fields.length, PIECE_BYTES) }
    case 'layout':
      return { type, extents: decodeExtents(bytes) }
    case 'hashed':
      return { type, hashes: decodeWords(bytes) }
    case 'marked':
      return { type, regions: decodeRegions(fields) }
    case 'fault':
      return { type, fault: oneOf(FAULTS, flag) }
  }
}

function oneOf<Value>(values: readonly Value[], index: number): Value {
  const value = values[index]
  if (value === undefined) throw new StorageFormatError('a message with a missing or unknown part')
  return value
}

function inBlocks(value: number | bigint, max = VOLUME_BYTES_MAX): number {
  if (value <= max && Number(value) % BLOCK_BYTES === 0) return Number(value)
  throw new StorageFormatError(`${value} is not a multiple of the block size up to ${max}`)
}

const encodeWords = (words: readonly string[]): Uint8Array => new TextEncoder().encode(words.join())

function decodeWords(bytes: Uint8Array): string[] {
  const words = new TextDecoder().decode(bytes).split(',')
  if (words.every((word) => WORD.test(word))) return words
  throw new StorageFormatError('a message with a malformed name')
}

function encodeRegions(regions: readonly number[]): Partial<Fields> {
  const length = regions.reduce((end, region) => Math.max(end, region + 1), 0) * REGION_BYTES
  const map = new DiskMap(length, REGION_BYTES)
  for (const region of regions) map.add(region * REGION_BYTES, 1)
  return { length, bytes: map.bytes }
}

const decodeRegions = ({ bytes, length }: Fields): number[] => [
  ...DiskMap.decode(bytes, length, REGION_BYTES, StorageFormatError),
]

/** Encodes each extent in 8 bytes: its length, with the kind in the bits below the block size. */
function encodeExtents(extents: readonly Extent[]): Uint8Array {
  const bytes = new Uint8Array(8 * extents.length)
  for (const [at, { length, kind }] of extents.entries()) {
    viewOf(bytes).setBigUint64(8 * at, BigInt(length + KINDS.indexOf(kind)), true)
  }
  return bytes
}

function decodeExtents(bytes: Uint8Array): Extent[] {
  if (bytes.length % 8 > 0 || bytes.length > 8 * VOLUME_EXTENTS_MAX) {
    throw new StorageFormatError(`extents of ${bytes.length} bytes`)
  }
  return Array.from({ length: bytes.length / 8 }, (_, at) => {
    const value = Number(viewOf(bytes).getBigUint64(8 * at, true))
    const kind = value % BLOCK_BYTES
    return { length: inBlocks(value - kind), kind: oneOf(KINDS, kind) }
  })
}
