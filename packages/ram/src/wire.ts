/**
 * Messages between a primary and a standby: a 64-byte header, then a payload. Integers are
 * little-endian.
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 4 | `MRAM` |
 * | 4 | 1 | version |
 * | 5 | 1 | type |
 * | 6 | 2 | 1: the payload is compressed with zstd; otherwise 0 |
 * | 8 | 8 | fencing epoch |
 * | 16 | 8 | checkpoint counter; 0 outside a checkpoint |
 * | 24 | 8 | region: hash of its name |
 * | 32 | 4 | chunk index in its checkpoint; 1 for the flag of an ack or a hello |
 * | 36 | 4 | bytes of the payload |
 * | 40 | 8 | XXH3-64 of the payload before compression |
 * | 48 | 8 | bytes of the payload before compression; 0 if it is not compressed |
 * | 56 | 8 | XXH3-64 of bytes 0 to 55 |
 */
import { viewOf } from '@mycelium/interface/bytes'
import {
  CHUNK_BYTES_MAX,
  HEAD_BYTES,
  MESSAGE_BYTES_MAX,
  PAGE_BYTES,
  PROTOCOL_VERSION,
  REFUSAL_CHARS_MAX,
} from './constants.ts'
import type { Attachment, Version } from './core/epoch.ts'
import { FrameError } from './errors.ts'

/** Computes an XXH3-64 hash. */
export type Hasher = (bytes: Uint8Array) => bigint

/** The checkpoint and region that a message belongs to. */
export interface Address {
  readonly fencing: bigint
  readonly counter: number
  readonly region: bigint
}

/** A message whose payload holds encoded pages. The addon validates the payload. */
interface PagesMessage extends Address {
  readonly index: number
  readonly payload: Uint8Array
  /** The hash of the payload before compression. */
  readonly checksum: bigint
  /** The payload's size before zstd compression. It is absent if the payload is uncompressed. */
  readonly unpackedBytes?: number
}
/** Part of a checkpoint. It is staged until the footer arrives. */
export interface ChunkMessage extends PagesMessage {
  readonly type: 'chunk'
}
/** Part of a fill (initial sync). It is applied at once. */
export interface FillMessage extends PagesMessage {
  readonly type: 'fill'
}
/** A standby's first message, which describes the image that it holds. */
export interface HelloMessage extends Address {
  readonly type: 'hello'
  readonly regionBytes: number
  /** The last applied checkpoint, if the image still equals it. */
  readonly applied?: Version
  /** The hash of the current image, whether or not that is a checkpoint. */
  readonly root: bigint
  /** True if it returns a `barrier`, which standbys of released versions refuse. */
  readonly returnsBarriers?: true
}
/**
 * Tells a standby how it will be brought up to date. With `resume`, its image is unchanged until
 * the next checkpoint. With `fill`, pages will be overwritten. `compare` is like `fill`, but the
 * standby sends its page hashes first.
 */
export interface OfferMessage extends Address {
  readonly type: 'offer'
  readonly mode: OfferMode
  readonly regionBytes: number
}
export type OfferMode = 'resume' | 'fill' | 'compare'
/**
 * Page hashes of a standby's image (`compare`), or of the primary's at a checkpoint (scrubbing).
 */
export interface HashesMessage extends Address {
  readonly type: 'hashes'
  readonly firstPage: number
  /** The hashes, 8 bytes per page. */
  readonly hashes: Uint8Array
}
/** The last message of a checkpoint, which tells the standby to apply it. */
export interface FooterMessage extends Address {
  readonly type: 'footer'
  /** The version that the delta applies to. It is absent if the pages are full. */
  readonly base?: Version
  readonly root: bigint
  readonly chunkCount: number
  readonly attachment: Attachment
}
/** A standby's acknowledgement of a checkpoint. */
export interface AckMessage extends Address {
  readonly type: 'ack'
  readonly root: bigint
  /** The number of pages whose hash differs from the primary's, if hashes were sent. */
  readonly mismatchPages?: number
  /** True if the standby's application could not resume from this checkpoint. */
  readonly isUnusable?: true
}
/** A standby's rejection of a message. */
export interface RefuseMessage extends Address {
  readonly type: 'refuse'
  readonly code: string
  readonly text: string
}
/** A standby sends this message back once it has written all earlier fills. */
export interface BarrierMessage extends Address {
  readonly type: 'barrier'
}
export type RamMessage =
  | ChunkMessage
  | FillMessage
  | HelloMessage
  | OfferMessage
  | HashesMessage
  | FooterMessage
  | AckMessage
  | RefuseMessage
  | BarrierMessage

const MAGIC = 0x4d41524d // 'MRAM'
const TYPES = [
  'chunk',
  'fill',
  'hello',
  'offer',
  'hashes',
  'footer',
  'ack',
  'refuse',
  'barrier',
] as const
const MODES = ['resume', 'fill', 'compare'] as const
const ATTACHMENT_KINDS = ['none', 'full', 'difference'] as const
const FLAG_ZSTD = 1
const NOT_COMPARED = 0xffff_ffff
/** The flag of an ack or a hello. It goes in the index field, which older primaries ignore. */
const FLAGGED = 1
const VERSION_BYTES = 25

/** Returns the type of a message without validating it, or undefined for any other bytes. */
export function typeOf(bytes: Uint8Array): RamMessage['type'] | undefined {
  const isOurs = bytes.byteLength >= HEAD_BYTES && viewOf(bytes).getUint32(0, true) === MAGIC
  return isOurs ? TYPES[viewOf(bytes).getUint8(5)] : undefined
}

/** Returns true if the payload of this message is compressed. */
export function isCompressed(message: Uint8Array): boolean {
  return viewOf(message).getUint16(6, true) === FLAG_ZSTD
}

/** Writes a message header into the space reserved at the start of `bytes`. */
export function writeHead(
  bytes: Uint8Array,
  type: RamMessage['type'],
  address: Address,
  index: number,
  checksum: bigint,
  hash: Hasher,
  unpackedBytes = 0,
): void {
  const view = viewOf(bytes)
  view.setUint32(0, MAGIC, true)
  view.setUint8(4, PROTOCOL_VERSION)
  view.setUint8(5, TYPES.indexOf(type))
  view.setUint16(6, unpackedBytes === 0 ? 0 : FLAG_ZSTD, true)
  view.setBigUint64(8, address.fencing, true)
  view.setBigUint64(16, BigInt(address.counter), true)
  view.setBigUint64(24, address.region, true)
  view.setUint32(32, index, true)
  view.setUint32(36, bytes.byteLength - HEAD_BYTES, true)
  view.setBigUint64(40, checksum, true)
  view.setBigUint64(48, BigInt(unpackedBytes), true)
  view.setBigUint64(56, hash(bytes.subarray(0, 56)), true)
}

/** Encodes a message of any type but `chunk` and `fill`, whose payloads come from the addon. */
export function encodeMessage(
  message: Exclude<RamMessage, ChunkMessage | FillMessage>,
  hash: Hasher,
): Uint8Array {
  const payload = encodePayload(message)
  const bytes = new Uint8Array(HEAD_BYTES + payload.byteLength)
  bytes.set(payload, HEAD_BYTES)
  const isFlagged =
    (message.type === 'ack' && message.isUnusable) ||
    (message.type === 'hello' && message.returnsBarriers)
  writeHead(bytes, message.type, message, isFlagged ? FLAGGED : 0, hash(payload), hash)
  return bytes
}

function encodePayload(message: Exclude<RamMessage, ChunkMessage | FillMessage>): Uint8Array {
  switch (message.type) {
    case 'hello': {
      const payload = new Uint8Array(16 + VERSION_BYTES)
      viewOf(payload).setBigUint64(0, BigInt(message.regionBytes), true)
      viewOf(payload).setBigUint64(8, message.root, true)
      writeVersion(payload, 16, message.applied)
      return payload
    }
    case 'offer': {
      const payload = new Uint8Array(9)
      viewOf(payload).setBigUint64(0, BigInt(message.regionBytes), true)
      payload[8] = MODES.indexOf(message.mode)
      return payload
    }
    case 'hashes': {
      const payload = new Uint8Array(4 + message.hashes.byteLength)
      viewOf(payload).setUint32(0, message.firstPage, true)
      payload.set(message.hashes, 4)
      return payload
    }
    case 'barrier':
      return new Uint8Array()
    case 'footer':
      return encodeFooter(message)
    case 'ack': {
      const payload = new Uint8Array(12)
      viewOf(payload).setBigUint64(0, message.root, true)
      viewOf(payload).setUint32(8, message.mismatchPages ?? NOT_COMPARED, true)
      return payload
    }
    case 'refuse': {
      const text = `${message.code}\n${message.text}`.slice(0, REFUSAL_CHARS_MAX)
      return new TextEncoder().encode(text)
    }
  }
}

const FOOTER_BYTES: number = VERSION_BYTES + 8 + 4 + 1

function encodeFooter({ base, root, chunkCount, attachment }: FooterMessage): Uint8Array {
  const payload = new Uint8Array(FOOTER_BYTES + attachment.bytes.byteLength)
  const view = viewOf(payload)
  writeVersion(payload, 0, base)
  view.setBigUint64(VERSION_BYTES, root, true)
  view.setUint32(VERSION_BYTES + 8, chunkCount, true)
  view.setUint8(VERSION_BYTES + 12, ATTACHMENT_KINDS.indexOf(attachment.kind))
  payload.set(attachment.bytes, FOOTER_BYTES)
  return payload
}

/**
 * Decodes a message. The result holds views of `bytes`, not copies.
 *
 * @param regionBytes - the size of the local region, against which page numbers are checked
 * @throws {FrameError} `ERR_RAM_FRAME`
 */
export function decodeMessage(bytes: Uint8Array, regionBytes: number, hash: Hasher): RamMessage {
  if (bytes.byteLength < HEAD_BYTES || bytes.byteLength > MESSAGE_BYTES_MAX) {
    throw new FrameError(`message of ${bytes.byteLength} bytes`)
  }
  const view = viewOf(bytes)
  if (view.getUint32(0, true) !== MAGIC) throw new FrameError('not a message of this protocol')
  if (hash(bytes.subarray(0, 56)) !== view.getBigUint64(56, true)) {
    throw new FrameError('the header checksum does not match')
  }
  const version = view.getUint8(4)
  if (version !== PROTOCOL_VERSION) throw new FrameError(`protocol version ${version}`)
  const type = TYPES[view.getUint8(5)]
  if (type === undefined) throw new FrameError(`message type ${view.getUint8(5)}`)
  const unpackedBytes = readUnpackedBytes(view, type)
  const payload = bytes.subarray(HEAD_BYTES)
  if (view.getUint32(36, true) !== payload.byteLength) {
    throw new FrameError(`payload of ${payload.byteLength} bytes, not ${view.getUint32(36, true)}`)
  }
  const address: Address = {
    fencing: view.getBigUint64(8, true),
    counter: readSafeInteger(view, 16),
    region: view.getBigUint64(24, true),
  }
  const checksum = view.getBigUint64(40, true)
  if (type === 'chunk' || type === 'fill') {
    const { byteLength } = bytes
    if (byteLength > CHUNK_BYTES_MAX) throw new FrameError(`${type} of ${byteLength} bytes`)
    const index = view.getUint32(32, true)
    const packed = unpackedBytes === 0 ? {} : { unpackedBytes }
    return { type, ...address, index, payload, checksum, ...packed }
  }
  if (hash(payload) !== checksum) throw new FrameError('the payload checksum does not match')
  const message = decodePayload(type, address, payload, regionBytes)
  if (view.getUint32(32, true) !== FLAGGED) return message
  if (message.type === 'ack') return { ...message, isUnusable: true }
  return message.type === 'hello' ? { ...message, returnsBarriers: true } : message
}

function readUnpackedBytes(view: DataView, type: RamMessage['type']): number {
  const flags = view.getUint16(6, true)
  const bytes = readSafeInteger(view, 48)
  const isZstd = flags === FLAG_ZSTD && bytes > 0 && (type === 'chunk' || type === 'fill')
  if (isZstd ? bytes > CHUNK_BYTES_MAX : flags !== 0 || bytes !== 0) {
    throw new FrameError(`flags ${flags} with ${bytes} bytes before compression`)
  }
  return bytes
}

function decodePayload(
  type: Exclude<RamMessage['type'], 'chunk' | 'fill'>,
  address: Address,
  payload: Uint8Array,
  regionBytes: number,
): RamMessage {
  const view = viewOf(payload)
  switch (type) {
    case 'hello': {
      expectLength(payload, 16 + VERSION_BYTES)
      const applied = readVersion(view, 16)
      const root = view.getBigUint64(8, true)
      const bytes = readSafeInteger(view, 0)
      return { type, ...address, regionBytes: bytes, root, ...(applied && { applied }) }
    }
    case 'offer': {
      expectLength(payload, 9)
      const mode = MODES[view.getUint8(8)]
      if (mode === undefined) throw new FrameError(`offer mode ${view.getUint8(8)}`)
      return { type, ...address, regionBytes: readSafeInteger(view, 0), mode }
    }
    case 'hashes':
      return decodeHashes(address, payload, regionBytes)
    case 'barrier':
      expectLength(payload, 0)
      return { type, ...address }
    case 'footer':
      return decodeFooter(address, payload)
    case 'ack': {
      expectLength(payload, 12)
      const mismatchPages = view.getUint32(8, true)
      const root = view.getBigUint64(0, true)
      return { type, ...address, root, ...(mismatchPages !== NOT_COMPARED && { mismatchPages }) }
    }
    case 'refuse': {
      if (payload.byteLength > REFUSAL_CHARS_MAX * 4) throw new FrameError('refusal too long')
      const [code = '', ...rest] = new TextDecoder().decode(payload).split('\n')
      return { type, ...address, code, text: rest.join(' ') }
    }
  }
}

function decodeHashes(address: Address, payload: Uint8Array, regionBytes: number): HashesMessage {
  if (payload.byteLength < 4 || (payload.byteLength - 4) % 8 !== 0) {
    throw new FrameError(`hashes of ${payload.byteLength} bytes`)
  }
  const firstPage = viewOf(payload).getUint32(0, true)
  const hashes = payload.subarray(4)
  if ((firstPage + hashes.byteLength / 8) * PAGE_BYTES > regionBytes) {
    throw new FrameError(`hashes of ${hashes.byteLength / 8} pages from ${firstPage} on`)
  }
  return { type: 'hashes', ...address, firstPage, hashes }
}

function decodeFooter(address: Address, payload: Uint8Array): FooterMessage {
  if (payload.byteLength < FOOTER_BYTES) {
    throw new FrameError(`footer of ${payload.byteLength} bytes`)
  }
  const view = viewOf(payload)
  const base = readVersion(view, 0)
  const kind = ATTACHMENT_KINDS[view.getUint8(VERSION_BYTES + 12)]
  const bytes = payload.subarray(FOOTER_BYTES)
  if (kind === undefined || (kind === 'none' && bytes.byteLength > 0)) {
    throw new FrameError('attachment of an unknown kind')
  }
  return {
    type: 'footer',
    ...address,
    root: view.getBigUint64(VERSION_BYTES, true),
    chunkCount: view.getUint32(VERSION_BYTES + 8, true),
    attachment: { kind, bytes },
    ...(base && { base }),
  }
}

function expectLength(payload: Uint8Array, length: number): void {
  if (payload.byteLength !== length) {
    throw new FrameError(`payload of ${payload.byteLength} bytes, not ${length}`)
  }
}

function writeVersion(payload: Uint8Array, offset: number, version: Version | undefined): void {
  if (version === undefined) return
  const view = viewOf(payload)
  view.setUint8(offset, 1)
  view.setBigUint64(offset + 1, version.name.fencing, true)
  view.setBigUint64(offset + 9, BigInt(version.name.counter), true)
  view.setBigUint64(offset + 17, version.root, true)
}

function readVersion(view: DataView, offset: number): Version | undefined {
  const present = view.getUint8(offset)
  if (present === 0) return undefined
  if (present !== 1) throw new FrameError(`version mark ${present}`)
  return {
    name: {
      fencing: view.getBigUint64(offset + 1, true),
      counter: readSafeInteger(view, offset + 9),
    },
    root: view.getBigUint64(offset + 17, true),
  }
}

function readSafeInteger(view: DataView, offset: number): number {
  const value = view.getBigUint64(offset, true)
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new FrameError(`number ${value}`)
  return Number(value)
}
