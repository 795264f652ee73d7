/**
 * The encoding of lease frames and durable entries, each as one CBOR map. Decoding is strict: no
 * indefinite lengths, tags, or duplicate or unknown keys, and lengths are checked before memory is
 * allocated. Encoding is deterministic. On a byte stream each frame has a u32 big-endian length
 * prefix; other transports delimit frames themselves.
 */
import { FieldReader, FrameSplitter, STRICT_CBOR } from '@mycelium/interface/bytes'
import { decode, encode } from 'cborg'
import type { LeaseView, NodeId } from '@mycelium/interface'
import {
  LEASE_NAME_BYTES_MAX,
  LEASE_NODE_BYTES_MAX,
  LEASE_RECORD_BYTES_MAX,
  LEASE_TOKEN_BYTES,
  LEASE_TTL_MS_MAX,
  LEASE_TTL_MS_MIN,
} from './core/lease-messages.ts'
import type { LeaseRefusal, LeaseReply, LeaseRequest } from './core/lease-messages.ts'
import type { LeaseEntry } from './core/lease-entry.ts'
import { LeaseFrameError } from './errors.ts'

/** The maximum frame size, with ample room for a record, a name, two node ids, tokens and keys. */
export const LEASE_FRAME_BYTES_MAX = 8192
/** The maximum entry size, with ample room for a record, a name, a node id, two tokens and keys. */
export const LEASE_ENTRY_BYTES_MAX = 8192
/** The size of a frame's length prefix on a byte stream. */
const HEADER_BYTES = 4

/** A frame from a client. A reply carries the id of its request. */
export type LeaseClientFrame =
  | { readonly id: number; readonly request: LeaseRequest }
  /** Cancels the watch or waiting acquire with this id. */
  | { readonly cancel: number }

/** A frame from the grantor: one per request, and any number per watch. */
export interface LeaseServerFrame {
  readonly id: number
  readonly reply: LeaseReply
}

/**
 * Encodes a client frame in at most {@link LEASE_FRAME_BYTES_MAX} bytes, without a length prefix.
 */
export function encodeLeaseClientFrame(frame: LeaseClientFrame): Uint8Array {
  if ('cancel' in frame) return encodeMap({ op: 'cancel', id: frame.cancel })
  return encodeMap({ id: frame.id, ...frame.request })
}

/**
 * Encodes a server frame in at most {@link LEASE_FRAME_BYTES_MAX} bytes, without a length prefix.
 */
export function encodeLeaseServerFrame({ id, reply }: LeaseServerFrame): Uint8Array {
  if (reply.kind !== 'view') return encodeMap({ id, ...reply })
  const { kind, view } = reply
  return encodeMap({ id, kind, ...view })
}

/**
 * Decodes a client frame. The result shares no memory with `body`.
 * @throws {LeaseFrameError} `ERR_LEASE_FRAME`
 */
export function decodeLeaseClientFrame(body: Uint8Array): LeaseClientFrame {
  const map = new LeaseFields(body, LEASE_FRAME_BYTES_MAX)
  const id = map.integer('id', 0, Number.MAX_SAFE_INTEGER)
  const op = map.text('op', 16)
  if (op === 'cancel') {
    map.end()
    return { cancel: id }
  }
  const name = map.text('name', LEASE_NAME_BYTES_MAX)
  const request = readRequest(map, op, name)
  map.end()
  return { id, request }
}

function readRequest(map: LeaseFields, op: string, name: string): LeaseRequest {
  if (op === 'read' || op === 'watch') return { op, name }
  const holder = map.nodeId('holder')
  const token = map.bytes('token', LEASE_TOKEN_BYTES, LEASE_TOKEN_BYTES)
  if (op === 'acquire') {
    const ttlMs = map.integer('ttlMs', LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX)
    const record = map.bytes('record', 0, LEASE_RECORD_BYTES_MAX)
    const wait = map.boolean('wait')
    const expect = map.has('expectVersion') ? { expectVersion: map.big('expectVersion') } : {}
    return { op, name, holder, token, ttlMs, record, wait, ...expect }
  }
  const claim = { name, epoch: map.big('epoch'), holder, token }
  switch (op) {
    case 'renew':
    case 'release':
      return { op, ...claim }
    case 'transfer':
      return { op, ...claim, to: map.nodeId('to') }
    case 'update': {
      const sequence = map.integer('sequence', 1, Number.MAX_SAFE_INTEGER)
      return { op, ...claim, sequence, record: map.bytes('record', 0, LEASE_RECORD_BYTES_MAX) }
    }
    default:
      throw new LeaseFrameError(`unknown operation ${JSON.stringify(op)}`)
  }
}

/**
 * Decodes a server frame. The result shares no memory with `body`.
 * @throws {LeaseFrameError} `ERR_LEASE_FRAME`
 */
export function decodeLeaseServerFrame(body: Uint8Array): LeaseServerFrame {
  const map = new LeaseFields(body, LEASE_FRAME_BYTES_MAX)
  const id = map.integer('id', 0, Number.MAX_SAFE_INTEGER)
  const reply = readReply(map)
  map.end()
  return { id, reply }
}

function readReply(map: LeaseFields): LeaseReply {
  const kind = map.text('kind', 16)
  switch (kind) {
    case 'granted':
    case 'transferred':
      return { kind, epoch: map.big('epoch') }
    case 'renewed':
    case 'updated':
    case 'released':
      return { kind }
    case 'view':
      return { kind, view: readView(map) }
    case 'refused':
      return { kind, why: readRefusal(map.text('why', 16)) }
    default:
      throw new LeaseFrameError(`unknown reply ${JSON.stringify(kind)}`)
  }
}

function readView(map: LeaseFields): LeaseView {
  const name = map.text('name', LEASE_NAME_BYTES_MAX)
  const epoch = map.big('epoch')
  const version = map.big('version')
  const record = map.bytes('record', 0, LEASE_RECORD_BYTES_MAX)
  return { name, epoch, version, record, ...map.holder() }
}

function readRefusal(why: string): LeaseRefusal {
  switch (why) {
    case 'held':
    case 'changed':
    case 'lost':
    case 'full':
    case 'unavailable':
    case 'doubt':
      return why
    default:
      throw new LeaseFrameError(`unknown refusal ${JSON.stringify(why)}`)
  }
}

/** Encodes an entry for storage, in at most {@link LEASE_ENTRY_BYTES_MAX} bytes. */
export function encodeLeaseEntry({ prior, ...entry }: LeaseEntry): Uint8Array {
  return encodeMap({ ...entry, priorEpoch: prior?.epoch, priorToken: prior?.token })
}

/**
 * Decodes an entry. The result shares no memory with `bytes`.
 * @throws {LeaseFrameError} `ERR_LEASE_FRAME`
 */
export function decodeLeaseEntry(bytes: Uint8Array): LeaseEntry {
  const map = new LeaseFields(bytes, LEASE_ENTRY_BYTES_MAX)
  const name = map.text('name', LEASE_NAME_BYTES_MAX)
  const epoch = map.big('epoch')
  const version = map.big('version')
  const ttlMs = map.integer('ttlMs', LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX)
  const record = map.bytes('record', 0, LEASE_RECORD_BYTES_MAX)
  const token = map.bytes('token', 0, LEASE_TOKEN_BYTES)
  const sequence = map.integer('sequence', 0, Number.MAX_SAFE_INTEGER)
  const holder = map.holder()
  const prior = map.has('priorEpoch')
    ? {
        prior: {
          epoch: map.big('priorEpoch'),
          token: map.bytes('priorToken', LEASE_TOKEN_BYTES, LEASE_TOKEN_BYTES),
        },
      }
    : {}
  map.end()
  return { name, epoch, version, ttlMs, record, token, sequence, ...holder, ...prior }
}

function encodeMap(fields: object): Uint8Array {
  const bytes = encode(fields, { ignoreUndefinedProperties: true })
  if (bytes.length > LEASE_FRAME_BYTES_MAX) {
    throw new LeaseFrameError(`${bytes.length} bytes, more than ${LEASE_FRAME_BYTES_MAX}`)
  }
  return bytes
}

/** Reads and checks the fields of one CBOR map, each once. */
class LeaseFields extends FieldReader {
  /** @throws {LeaseFrameError} `body` is too long, or not exactly one CBOR map */
  constructor(body: Uint8Array, bytesMax: number) {
    if (body.length > bytesMax) {
      throw new LeaseFrameError(`${body.length} bytes, more than ${bytesMax}`)
    }
    let value: unknown
    try {
      value = decode(body, STRICT_CBOR)
    } catch (cause) {
      throw new LeaseFrameError('not strict CBOR', { cause })
    }
    super(value, LeaseFrameError)
  }

  text(key: string, bytesMax: number): string {
    const value = this.take(key)
    if (typeof value !== 'string' || value === '' || utf8Bytes(value) > bytesMax) {
      throw new LeaseFrameError(`${key} must be a text of 1 to ${bytesMax} bytes`)
    }
    return value
  }

  nodeId(key: string): NodeId {
    return this.text(key, LEASE_NODE_BYTES_MAX) as NodeId
  }

  holder(): { holder?: NodeId } {
    return this.has('holder') ? { holder: this.nodeId('holder') } : {}
  }

  bytes(key: string, lengthMin: number, lengthMax: number): Uint8Array {
    const value = this.take(key)
    if (!(value instanceof Uint8Array) || value.length < lengthMin || value.length > lengthMax) {
      throw new LeaseFrameError(`${key} must be ${lengthMin} to ${lengthMax} bytes`)
    }
    return value // a copy, not a view of the receive buffer
  }

  /** Reads an unsigned 64-bit integer. The decoder returns small ones as numbers. */
  big(key: string): bigint {
    const value = this.take(key)
    const isInteger = typeof value === 'bigint' || Number.isSafeInteger(value)
    const big = isInteger ? BigInt(value as bigint | number) : -1n
    if (big < 0n) throw new LeaseFrameError(`${key} must be an unsigned integer`)
    return big
  }

  boolean(key: string): boolean {
    const value = this.take(key)
    if (typeof value !== 'boolean') throw new LeaseFrameError(`${key} must be a boolean`)
    return value
  }

  /** @throws {LeaseFrameError} a field was not read */
  end(): void {
    const [key] = this.unread.keys()
    if (key !== undefined) throw new LeaseFrameError(`unknown field ${JSON.stringify(key)}`)
  }
}

function utf8Bytes(text: string): number {
  return new TextEncoder().encode(text).length
}

/** Returns a frame with its length prefix, for a byte stream. */
export function withLength(body: Uint8Array): Uint8Array {
  const frame = new Uint8Array(HEADER_BYTES + body.length)
  new DataView(frame.buffer).setUint32(0, body.length)
  frame.set(body, HEADER_BYTES)
  return frame
}

/** Splits a byte stream into frame bodies. It refuses a length of 0, and one that is too large. */
export function createFrameSplitter(): FrameSplitter {
  const bodyBytesOf = (header: DataView): number => {
    const length = header.getUint32(0)
    if (length > 0 && length <= LEASE_FRAME_BYTES_MAX) return length
    throw new LeaseFrameError(`length ${length} is not in 1..${LEASE_FRAME_BYTES_MAX}`)
  }
  return new FrameSplitter({ headerBytes: HEADER_BYTES, bodyBytesOf })
}
