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
import { viewOf } from '@mycelium/interface/bytes'
import { PAGE_BYTES } from '@mycelium/ram'
import { type DiskEnd, DiskMap, REGION_BYTES, SUM_BYTES } from '@mycelium/storage/core'
import { type DiskWrite, WRITE_HEAD_BYTES } from '../core/disk/disk-write.ts'
import type { Lineage, ResyncOrigin } from '../core/disk/resync.ts'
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

/** Active to standby, after the resync. The next request follows only after the response. */
export type ScrubRequest =
  /** Asks for the `sums` of these chunks. The standby may answer with only the first of them. */
  | { readonly type: 'check'; readonly first: number; readonly count: number }
  /** Asks for one block, as `writes` of epoch 0. They are empty if that block is damaged. */
  | { readonly type: 'fetch'; readonly offset: number }

export type DiskMessage =
  | ScrubRequest
  /**
   * Active to standby, first: offers a resync. `ends` lists the known earlier leases with their
   * last checkpoints, and finally the current lease. With `packs`, it can send the packed messages
   * of `@mycelium/ram`. With `resumes`, it accepts an origin that names an attempt.
   */
  | {
      readonly type: 'offer'
      readonly sizeBytes: number
      readonly ends: readonly DiskEnd[]
      readonly packs?: boolean
      readonly resumes?: boolean
    }
  /**
   * Standby to active: describes its copy. `origin` is absent if the copy is unusable. `packs`
   * accepts packed messages, and announces reports. `resumes` accepts attempts and `compared`, and
   * `scrubs` a {@link ScrubRequest}.
   */
  | {
      readonly type: 'origin'
      readonly origin?: ResyncOrigin
      readonly scrubs?: boolean
      readonly packs?: boolean
      readonly resumes?: boolean
    }
  /** Standby to active, just before it acknowledges a checkpoint. */
  | ({ readonly type: 'report' } & StandbyWork)
  /**
   * Active to standby: the regions in which the disks may differ. `epoch` is the last checkpoint
   * so far, or 0 from a released version. `attempt` numbers the resyncs of the lease.
   */
  | {
      readonly type: 'compare'
      readonly regions: DiskMap
      readonly epoch: number
      readonly attempt?: number
    }
  /** Active to standby: all differences in the first `count` of those regions have been sent. */
  | { readonly type: 'compared'; readonly count: number }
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
  /** A note of the disk's lineage. It is stored in the journal of a used disk, and never sent. */
  | { readonly type: 'lineage'; readonly lineage: Lineage }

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
  'compared',
  'lineage',
  'check',
  'fetch',
] as const
const WORK_FIELDS = ['busyMs', 'diskMs', 'readMs', 'readBytes'] as const
/** The size of a `DiskEnd`: a fencing epoch and a checkpoint number. */
const END_BYTES = 16
/** The size of a `LeaseSpan`: a fencing epoch and two checkpoint numbers. */
const SPAN_BYTES = 24
/** Kinds of a write. */
const ZEROES = 0
const DATA = 1
/** The flag of a `writes` message with `isUnflushed`. */
const UNFLUSHED = 1
/** The flags of an `offer` or `origin` message. */
const ABILITIES = { packs: 1, resumes: 2, scrubs: 4 } as const
/** The flag of an `origin` or `compare` message whose map is followed by an attempt, in 8 bytes. */
const HAS_ATTEMPT = 0x8000

type Abilities = { readonly [Name in keyof typeof ABILITIES]?: boolean }
const ABILITY_NAMES = Object.keys(ABILITIES) as readonly (keyof Abilities)[]

const flagsOf = (abilities: Abilities): number =>
  ABILITY_NAMES.reduce((flags, name) => flags | (abilities[name] === true ? ABILITIES[name] : 0), 0)

const abilitiesIn = (flags: number): Abilities =>
  Object.fromEntries(
    ABILITY_NAMES.flatMap((name) => (flags & ABILITIES[name] ? [[name, true]] : [])),
  )

/** Recognises a disk message by its magic number, without validating it. */
export function isDiskMessage(bytes: Uint8Array): boolean {
  return bytes.length >= HEAD_BYTES && viewOf(bytes).getUint32(0, true) === MAGIC
}

export function encodeDiskMessage(message: DiskMessage): Uint8Array {
  switch (message.type) {
    case 'offer':
      return encodeOffer(message)
    case 'origin':
      return encodeOrigin(message)
    case 'compare': {
      const { type, epoch, regions, attempt } = message
      const flags = attempt === undefined ? 0 : HAS_ATTEMPT
      return encodeParts({ type, value: epoch, flags }, regions.bytes, wordsOf(attempt))
    }
    case 'compared':
      return seal(pack(message.type, message.count, 0))
    case 'check':
      return encodeParts({ type: 'check', value: message.first, flags: 0 }, wordsOf(message.count))
    case 'fetch':
      return seal(pack(message.type, message.offset, 0))
    case 'lineage': {
      const spans = message.lineage.map(({ fencing, from, end }) => wordsOf(fencing, from, end))
      return encodeParts({ type: message.type, value: 0, flags: 0 }, ...spans)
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

function encodeOffer(message: Extract<DiskMessage, { type: 'offer' }>): Uint8Array {
  const ends = message.ends.map(({ fencing, epoch }) => wordsOf(fencing, epoch))
  return encodeParts({ type: 'offer', value: message.sizeBytes, flags: flagsOf(message) }, ...ends)
}

function encodeOrigin(message: Extract<DiskMessage, { type: 'origin' }>): Uint8Array {
  const { fencing, epoch = 0, later, attempt } = message.origin ?? {}
  const flags = flagsOf(message) | (attempt === undefined ? 0 : HAS_ATTEMPT)
  const parts = later ? [wordsOf(fencing), later.bytes, wordsOf(attempt)] : []
  return encodeParts({ type: 'origin', value: epoch, flags }, ...parts)
}

/** Encodes each number that is defined in 8 bytes. */
function wordsOf(...numbers: readonly (number | bigint | undefined)[]): Uint8Array {
  const words = numbers.filter((one) => one !== undefined)
  const bytes = new Uint8Array(8 * words.length)
  for (const [at, word] of words.entries()) viewOf(bytes).setBigUint64(8 * at, BigInt(word), true)
  return bytes
}

function encodeParts(
  head: { readonly type: DiskMessage['type']; readonly value: number; readonly flags: number },
  ...parts: readonly Uint8Array[]
): Uint8Array {
  const payload = Buffer.concat(parts)
  const bytes = pack(head.type, head.value, payload.length)
  viewOf(bytes).setUint16(6, head.flags, true)
  bytes.set(payload, HEAD_BYTES)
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
  const flags = view.getUint16(6, true)
  switch (type) {
    case 'offer':
      return { type, sizeBytes: value, ends: decodeEnds(payload), ...abilitiesIn(flags) }
    case 'origin': {
      if (payload.length === 0) return { type, ...abilitiesIn(flags) }
      if (payload.length < 8) throw new DiskError('truncated origin message')
      const { regions: later, ...attempt } = decodeRegions(payload.subarray(8), flags, sizeBytes)
      const fencing = viewOf(payload).getBigUint64(0, true)
      return { type, origin: { fencing, epoch: value, later, ...attempt }, ...abilitiesIn(flags) }
    }
    case 'report': {
      if (payload.length < WORK_FIELDS.length * 4) throw new DiskError('truncated report')
      const at = (index: number): number => viewOf(payload).getUint32(index * 4, true)
      return { type, busyMs: at(0), diskMs: at(1), readMs: at(2), readBytes: at(3) }
    }
    case 'compare':
      return { type, epoch: value, ...decodeRegions(payload, flags, sizeBytes) }
    case 'compared':
      return { type, count: value }
    case 'check':
      if (payload.length < 8) throw new DiskError('truncated check message')
      return { type, first: value, count: Number(viewOf(payload).getBigUint64(0, true)) }
    case 'fetch':
      return { type, offset: value }
    case 'lineage':
      return { type, lineage: decodeLineage(payload) }
    case 'sums':
      if (payload.length % SUM_BYTES > 0) throw new DiskError('truncated checksum')
      return { type, first: value, sums: payload }
    case 'writes': {
      const flag = (flags & UNFLUSHED) !== 0 && { isUnflushed: true }
      return { type, epoch: value, writes: decodeWrites(payload, sizeBytes), ...flag }
    }
    case 'continue':
      return { type }
    case 'snapshot':
      return { type, epoch: value, name: Buffer.from(payload).toString() }
  }
}

function decodeRegions(
  bytes: Uint8Array,
  flags: number,
  sizeBytes: number,
): { readonly regions: DiskMap; readonly attempt?: number } {
  const end = bytes.length - (flags & HAS_ATTEMPT ? 8 : 0)
  if (end < 0) throw new DiskError('truncated map of regions')
  const regions = DiskMap.decode(bytes.subarray(0, end), sizeBytes, REGION_BYTES, DiskError)
  if (end === bytes.length) return { regions }
  return { regions, attempt: Number(viewOf(bytes).getBigUint64(end, true)) }
}

function decodeLineage(payload: Uint8Array): Lineage {
  if (payload.length % SPAN_BYTES > 0) throw new DiskError('truncated lineage')
  const view = viewOf(payload)
  return Array.from({ length: payload.length / SPAN_BYTES }, (_, index) => ({
    fencing: view.getBigUint64(index * SPAN_BYTES, true),
    from: Number(view.getBigUint64(index * SPAN_BYTES + 8, true)),
    end: Number(view.getBigUint64(index * SPAN_BYTES + 16, true)),
  }))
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
