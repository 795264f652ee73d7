/**
 * The wire format of disk replication. These messages share a channel with those for memory, and a
 * standby's journal stores them too. A 24-byte header precedes the payload. Integers are
 * little-endian.
 *
 * | offset | bytes | header |
 * | --- | --- | --- |
 * | 0 | 4 | `MDSK` |
 * | 4 | 1 | version |
 * | 5 | 1 | type |
 * | 6 | 2 | flags, by type. Released versions send 0 and ignore them |
 * | 8 | 8 | bytes of the disk, number of sums sent before, or checkpoint number (0: resync) |
 * | 16 | 4 | bytes of the payload |
 * | 20 | 4 | CRC-32 of the payload and of bytes 0 to 19 |
 */
import { crc32 } from 'node:zlib'
import { PAGE_BYTES } from '@mycelium/ram'
import {
  type DiskEnd,
  DiskMap,
  type DiskOrigin,
  REGION_BYTES,
  SUM_BYTES,
} from '@mycelium/storage/core'
import { type DiskWrite, WRITE_HEAD_BYTES } from '../core/disk-write.ts'
import { DiskError } from '../errors.ts'

/** What a standby has spent on one checkpoint. Times are whole milliseconds. */
export interface StandbyWork {
  /** The time in which it did not wait for the link. */
  readonly busyMs: number
  /** The part of that in which it waited for its disk. */
  readonly diskMs: number
  /** The part of that in which it read blocks that pages refer to, and their size. */
  readonly readMs: number
  readonly readBytes: number
}

export type DiskMessage =
  /**
   * Active to standby, first: offers a resync. `ends` lists the known earlier leases with their
   * last checkpoints, and finally the current lease. With `packs`, it can send the packed messages
   * of `@mycelium/ram`.
   */
  | {
      readonly type: 'offer'
      readonly sizeBytes: number
      readonly ends: readonly DiskEnd[]
      readonly packs?: boolean
    }
  /**
   * Standby to active: describes its copy. `origin` is absent if the copy is unusable. `packs`
   * accepts packed messages, and announces reports.
   */
  | { readonly type: 'origin'; readonly origin?: DiskOrigin; readonly packs?: boolean }
  /** Standby to active, just before it acknowledges a checkpoint. */
  | ({ readonly type: 'report' } & StandbyWork)
  /** Active to standby: the regions in which the disks may differ. */
  | { readonly type: 'compare'; readonly regions: DiskMap }
  /**
   * Standby to active: the checksums of those regions' chunks in order, {@link SUM_BYTES} each.
   * `first` is the number of checksums sent before.
   */
  | { readonly type: 'sums'; readonly first: number; readonly sums: Uint8Array }
  /**
   * Active to standby: the writes of a checkpoint, or resync data if `epoch` is 0. Unless it has
   * `isUnflushed`, all checkpoints up to this one must be durable before it is acknowledged.
   */
  | {
      readonly type: 'writes'
      readonly epoch: number
      readonly writes: readonly DiskWrite[]
      readonly isUnflushed?: boolean
    }
  /** Active to standby: a snapshot follows the writes of that checkpoint which were sent so far. */
  | { readonly type: 'snapshot'; readonly epoch: number; readonly name: string }
  /**
   * Active to standby, instead of `compare`: its disk equals the one with which the current lease
   * began, and gets all writes of that lease. A standby of a released version ends the channel.
   */
  | { readonly type: 'continue' }

export const HEAD_BYTES = 24
const VERSION = 1
const MAGIC = 0x4b53444d // 'MDSK'
const TYPES = [
  'offer',
  'origin',
  'compare',
  'sums',
  'writes',
  'snapshot',
  'continue',
  'report',
] as const
const WORK_FIELDS = ['busyMs', 'diskMs', 'readMs', 'readBytes'] as const
/** The size of a `DiskEnd`: a fencing epoch and a checkpoint number. */
const END_BYTES = 16
/** Kinds of a write. */
const ZEROES = 0
const DATA = 1
/** The flag of a `writes` message with `isUnflushed`. */
const UNFLUSHED = 1
/** The flag of an `offer` or `origin` message with `packs`. */
const PACKS = 1

const viewOf = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)

/** Recognises a disk message by its magic number, without validating it. */
export function isDiskMessage(bytes: Uint8Array): boolean {
  return bytes.length >= HEAD_BYTES && viewOf(bytes).getUint32(0, true) === MAGIC
}

export function encodeDiskMessage(message: DiskMessage): Uint8Array {
  switch (message.type) {
    case 'offer':
      return encodeOffer(message)
    case 'origin': {
      const { fencing, epoch, later } = message.origin ?? {}
      const bytes = pack(message.type, epoch ?? 0, later ? 8 + later.bytes.length : 0)
      if (message.packs === true) viewOf(bytes).setUint16(6, PACKS, true)
      if (later === undefined) return seal(bytes)
      viewOf(bytes).setBigUint64(HEAD_BYTES, fencing ?? 0n, true)
      bytes.set(later.bytes, HEAD_BYTES + 8)
      return seal(bytes)
    }
    case 'compare': {
      const { bytes: map } = message.regions
      const bytes = pack(message.type, 0, map.length)
      bytes.set(map, HEAD_BYTES)
      return seal(bytes)
    }
    case 'sums': {
      const bytes = pack(message.type, message.first, message.sums.length)
      bytes.set(message.sums, HEAD_BYTES)
      return seal(bytes)
    }
    case 'writes':
      return encodeWrites(message)
    case 'report': {
      const bytes = pack(message.type, 0, WORK_FIELDS.length * 4)
      for (const [index, field] of WORK_FIELDS.entries()) {
        viewOf(bytes).setUint32(HEAD_BYTES + index * 4, message[field], true)
      }
      return seal(bytes)
    }
    case 'continue':
      return seal(pack(message.type, 0, 0))
    case 'snapshot': {
      const name = Buffer.from(message.name)
      const bytes = pack(message.type, message.epoch, name.length)
      bytes.set(name, HEAD_BYTES)
      return seal(bytes)
    }
  }
}

function encodeOffer({
  sizeBytes,
  ends,
  packs,
}: Extract<DiskMessage, { type: 'offer' }>): Uint8Array {
  const bytes = pack('offer', sizeBytes, ends.length * END_BYTES)
  const view = viewOf(bytes)
  if (packs === true) view.setUint16(6, PACKS, true)
  for (const [index, { fencing, epoch }] of ends.entries()) {
    const at = HEAD_BYTES + index * END_BYTES
    view.setBigUint64(at, fencing, true)
    view.setBigUint64(at + 8, BigInt(epoch), true)
  }
  return seal(bytes)
}

function encodeWrites({
  epoch,
  writes,
  isUnflushed,
}: Extract<DiskMessage, { type: 'writes' }>): Uint8Array {
  const length = writes.reduce((sum, { bytes }) => sum + WRITE_HEAD_BYTES + (bytes?.length ?? 0), 0)
  const message = pack('writes', epoch, length)
  const view = viewOf(message)
  if (isUnflushed === true) view.setUint16(6, UNFLUSHED, true)
  let at = HEAD_BYTES
  for (const write of writes) {
    view.setBigUint64(at, BigInt(write.offset), true)
    // The length field is wide enough to zero a whole disk in one write.
    view.setBigUint64(at + 8, BigInt(write.length * 2 + (write.bytes ? DATA : ZEROES)), true)
    at += WRITE_HEAD_BYTES
    if (write.bytes === undefined) continue
    message.set(write.bytes, at)
    at += write.bytes.length
  }
  return seal(message)
}

/** Returns where the aligned blocks of these writes begin in their message. */
export function blockOffsetsOf(writes: readonly DiskWrite[]): number[] {
  const offsets: number[] = []
  let at = HEAD_BYTES
  for (const { offset, bytes } of writes) {
    const end = at + WRITE_HEAD_BYTES + (bytes?.length ?? 0)
    at += WRITE_HEAD_BYTES + ((PAGE_BYTES - (offset % PAGE_BYTES)) % PAGE_BYTES)
    for (; at + PAGE_BYTES <= end; at += PAGE_BYTES) offsets.push(at)
    at = end
  }
  return offsets
}

function pack(type: DiskMessage['type'], value: number, length: number): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES + length)
  const view = viewOf(bytes)
  view.setUint32(0, MAGIC, true)
  view.setUint8(4, VERSION)
  view.setUint8(5, TYPES.indexOf(type))
  view.setBigUint64(8, BigInt(value), true)
  view.setUint32(16, length, true)
  return bytes
}

function seal(bytes: Uint8Array): Uint8Array {
  viewOf(bytes).setUint32(20, sumOf(bytes), true)
  return bytes
}

const sumOf = (bytes: Uint8Array): number =>
  crc32(bytes.subarray(HEAD_BYTES), crc32(bytes.subarray(0, 20)))

/** Returns the total size of the message with this header, or undefined if it is no header. */
export function messageBytes(head: Uint8Array): number | undefined {
  return isDiskMessage(head) ? HEAD_BYTES + viewOf(head).getUint32(16, true) : undefined
}

/**
 * Decodes a message. The result holds views of `bytes`, not copies.
 *
 * @param sizeBytes - the size of the local disk, against which writes are checked
 * @throws {DiskError} `ERR_ENDOPHYTE_DISK`
 */
export function decodeDiskMessage(bytes: Uint8Array, sizeBytes: number): DiskMessage {
  const view = viewOf(bytes)
  if (messageBytes(bytes) !== bytes.length || view.getUint32(20, true) !== sumOf(bytes)) {
    throw new DiskError('a message about the disk is damaged')
  }
  const type = TYPES[view.getUint8(5)]
  if (view.getUint8(4) !== VERSION || type === undefined) {
    throw new DiskError('a message about the disk is of another version')
  }
  const value = Number(view.getBigUint64(8, true))
  const payload = bytes.subarray(HEAD_BYTES)
  const packing = (view.getUint16(6, true) & PACKS) !== 0 && { packs: true }
  switch (type) {
    case 'offer':
      return { type, sizeBytes: value, ends: decodeEnds(payload), ...packing }
    case 'origin': {
      if (payload.length === 0) return { type, ...packing }
      if (payload.length < 8) throw new DiskError('truncated origin message')
      const later = DiskMap.decode(payload.subarray(8), sizeBytes, REGION_BYTES, DiskError)
      const fencing = viewOf(payload).getBigUint64(0, true)
      return { type, origin: { fencing, epoch: value, later }, ...packing }
    }
    case 'report': {
      if (payload.length < WORK_FIELDS.length * 4) throw new DiskError('truncated report')
      const at = (index: number): number => viewOf(payload).getUint32(index * 4, true)
      return { type, busyMs: at(0), diskMs: at(1), readMs: at(2), readBytes: at(3) }
    }
    case 'compare':
      return { type, regions: DiskMap.decode(payload, sizeBytes, REGION_BYTES, DiskError) }
    case 'sums':
      if (payload.length % SUM_BYTES > 0) throw new DiskError('truncated checksum')
      return { type, first: value, sums: payload }
    case 'writes': {
      const flag = (view.getUint16(6, true) & UNFLUSHED) !== 0 && { isUnflushed: true }
      return { type, epoch: value, writes: decodeWrites(payload, sizeBytes), ...flag }
    }
    case 'continue':
      return { type }
    case 'snapshot':
      return { type, epoch: value, name: Buffer.from(payload).toString() }
  }
}

function decodeEnds(payload: Uint8Array): readonly DiskEnd[] {
  if (payload.length % END_BYTES > 0) throw new DiskError('truncated offer message')
  const view = viewOf(payload)
  return Array.from({ length: payload.length / END_BYTES }, (_, index) => ({
    fencing: view.getBigUint64(index * END_BYTES, true),
    epoch: Number(view.getBigUint64(index * END_BYTES + 8, true)),
  }))
}

function decodeWrites(payload: Uint8Array, sizeBytes: number): readonly DiskWrite[] {
  const view = viewOf(payload)
  const writes: DiskWrite[] = []
  for (let at = 0; at < payload.length;) {
    if (payload.length - at < WRITE_HEAD_BYTES) throw new DiskError('truncated write')
    const offset = Number(view.getBigUint64(at, true))
    const word = Number(view.getBigUint64(at + 8, true))
    const [length, kind] = [Math.floor(word / 2), word % 2]
    at += WRITE_HEAD_BYTES
    if (length === 0 || offset + length > sizeBytes) {
      throw new DiskError(`invalid write of ${length} bytes at ${offset}`)
    }
    if (kind === ZEROES) {
      writes.push({ offset, length })
      continue
    }
    const data = payload.subarray(at, at + length)
    if (data.length !== length) throw new DiskError('truncated write')
    writes.push({ offset, length, bytes: data })
    at += length
  }
  return writes
}
