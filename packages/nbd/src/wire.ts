/**
 * The NBD wire format (big-endian), as specified in
 * https://github.com/NetworkBlockDevice/nbd/blob/master/doc/proto.md.
 */
import { concatBytes, viewOf } from '@mycelium/interface/bytes'

/** The error codes of replies, which are Linux `errno` values. */
export const ERRORS = {
  EPERM: 1,
  EIO: 5,
  EINVAL: 22,
  ENOSPC: 28,
  ENOTSUP: 95,
  ESHUTDOWN: 108,
} as const
export type ErrorName = keyof typeof ERRORS

export const HANDSHAKE_FLAGS = { FIXED_NEWSTYLE: 1, NO_ZEROES: 2 } as const

export const OPTIONS = {
  EXPORT_NAME: 1,
  ABORT: 2,
  LIST: 3,
  INFO: 6,
  GO: 7,
  STRUCTURED_REPLY: 8,
  LIST_META_CONTEXT: 9,
  SET_META_CONTEXT: 10,
} as const

export const OPTION_REPLIES = {
  ACK: 1,
  SERVER: 2,
  INFO: 3,
  META_CONTEXT: 4,
  ERR_UNSUP: 0x8000_0001,
  ERR_INVALID: 0x8000_0003,
  ERR_UNKNOWN: 0x8000_0006,
  ERR_TOO_BIG: 0x8000_0009,
} as const
export type OptionReplyName = keyof typeof OPTION_REPLIES

export const INFOS = { EXPORT: 0, NAME: 1, DESCRIPTION: 2, BLOCK_SIZE: 3 } as const

export const TRANSMISSION_FLAGS = {
  HAS_FLAGS: 0x1,
  READ_ONLY: 0x2,
  SEND_FLUSH: 0x4,
  SEND_FUA: 0x8,
  SEND_TRIM: 0x20,
  SEND_WRITE_ZEROES: 0x40,
  SEND_DF: 0x80,
  CAN_MULTI_CONN: 0x100,
  SEND_CACHE: 0x400,
  SEND_FAST_ZERO: 0x800,
} as const

export const COMMANDS = {
  READ: 0,
  WRITE: 1,
  DISC: 2,
  FLUSH: 3,
  TRIM: 4,
  CACHE: 5,
  WRITE_ZEROES: 6,
  BLOCK_STATUS: 7,
} as const

export const COMMAND_FLAGS = {
  FUA: 0x1,
  NO_HOLE: 0x2,
  DF: 0x4,
  REQ_ONE: 0x8,
  FAST_ZERO: 0x10,
} as const

/** The status flags of `base:allocation`. */
export const STATES = { HOLE: 1, ZERO: 2 } as const

const CHUNKS = { NONE: 0, OFFSET_DATA: 1, BLOCK_STATUS: 5, ERROR: 2 ** 15 + 1 } as const
const CHUNK_DONE = 1

const WORD = 2 ** 32
const GREETING = [0x4e42444d, 0x41474943] as const // NBDMAGIC
const HAVE_OPTION = [0x49484156, 0x454f5054] as const // IHAVEOPT
const OPTION_REPLY = [0x0003e889, 0x045565a9] as const
const REQUEST = 0x25609513
const SIMPLE_REPLY = 0x67446698
const STRUCTURED_REPLY = 0x668e33ef

export const CLIENT_FLAGS_BYTES = 4
export const OPTION_HEADER_BYTES = 16
export const REQUEST_BYTES = 28
const SIMPLE_HEADER_BYTES = 16
const CHUNK_HEADER_BYTES = 20
/** The zero padding after the reply to `EXPORT_NAME`, unless the client opted out. */
const ZEROES_BYTES = 124

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Writes a safe integer as 64 bits. */
function setUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / WORD))
  view.setUint32(at + 4, value % WORD)
}

const getUint64 = (view: DataView, at: number): number =>
  view.getUint32(at) * WORD + view.getUint32(at + 4)

export function encodeGreeting(): Uint8Array {
  const bytes = new Uint8Array(18)
  const view = viewOf(bytes)
  for (const [index, word] of [...GREETING, ...HAVE_OPTION].entries()) {
    view.setUint32(index * 4, word)
  }
  view.setUint16(16, HANDSHAKE_FLAGS.FIXED_NEWSTYLE | HANDSHAKE_FLAGS.NO_ZEROES)
  return bytes
}

export const decodeClientFlags = (bytes: Uint8Array): number => viewOf(bytes).getUint32(0)

export interface OptionHeader {
  readonly option: number
  readonly length: number
}

/** Decodes an option header. Returns `undefined` if its magic is wrong. */
export function decodeOptionHeader(bytes: Uint8Array): OptionHeader | undefined {
  const view = viewOf(bytes)
  const isHead = view.getUint32(0) === HAVE_OPTION[0] && view.getUint32(4) === HAVE_OPTION[1]
  return isHead ? { option: view.getUint32(8), length: view.getUint32(12) } : undefined
}

export function encodeOptionReply(
  option: number,
  type: OptionReplyName,
  payload: Uint8Array = new Uint8Array(),
): Uint8Array {
  const bytes = new Uint8Array(20 + payload.length)
  const view = viewOf(bytes)
  for (const [index, word] of OPTION_REPLY.entries()) view.setUint32(index * 4, word)
  view.setUint32(8, option)
  view.setUint32(12, OPTION_REPLIES[type])
  view.setUint32(16, payload.length)
  bytes.set(payload, 20)
  return bytes
}

/** A field to encode: a string without a length prefix, or an integer of the given width. */
export type Field = string | readonly [type: 'u16' | 'u32' | 'u64', value: number]

export function encodeFields(...fields: readonly Field[]): Uint8Array {
  const sizes = { u16: 2, u32: 4, u64: 8 } as const
  const parts = fields.map((field) => {
    if (typeof field === 'string') return encoder.encode(field)
    const [type, value] = field
    const part = new Uint8Array(sizes[type])
    if (type === 'u16') viewOf(part).setUint16(0, value)
    else if (type === 'u32') viewOf(part).setUint32(0, value)
    else setUint64(viewOf(part), 0, value)
    return part
  })
  return concatBytes(parts)
}

/** Returns the length of a string in UTF-8. */
export const textBytes = (text: string): number => encoder.encode(text).length

/** Encodes the reply to `EXPORT_NAME`. */
export function encodeExport(sizeBytes: number, flags: number, hasZeroes: boolean): Uint8Array {
  const fields = encodeFields(['u64', sizeBytes], ['u16', flags])
  const bytes = new Uint8Array(fields.length + (hasZeroes ? ZEROES_BYTES : 0))
  bytes.set(fields)
  return bytes
}

/** Reads an option's data. Reading past the end makes the reader invalid. */
export class OptionReader {
  readonly #bytes: Uint8Array
  #at = 0
  #isValid = true

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  #take(length: number): Uint8Array {
    this.#isValid &&= length <= this.#bytes.length - this.#at
    if (!this.#isValid) return new Uint8Array(Math.min(length, 4))
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  u16(): number {
    return viewOf(this.#take(2)).getUint16(0)
  }

  u32(): number {
    return viewOf(this.#take(4)).getUint32(0)
  }

  /** Reads a string with a u32 length prefix. */
  text(): string {
    return this.rest(this.u32())
  }

  rest(length: number = this.#bytes.length - this.#at): string {
    const bytes = this.#take(length)
    return this.#isValid ? decoder.decode(bytes) : ''
  }

  /** True if all reads succeeded and no data is left. */
  get isComplete(): boolean {
    return this.#isValid && this.#at === this.#bytes.length
  }

  /** True if all reads so far succeeded. */
  get isValid(): boolean {
    return this.#isValid
  }
}

/** The client's 64-bit id of a request, in two halves. */
export interface Cookie {
  readonly high: number
  readonly low: number
}

export interface RequestHeader {
  readonly flags: number
  readonly command: number
  readonly cookie: Cookie
  /** The byte offset. It is exact up to 2^53, which no volume reaches. */
  readonly offset: number
  readonly length: number
}

/** Decodes a request header. Returns `undefined` if its magic is wrong. */
export function decodeRequest(bytes: Uint8Array): RequestHeader | undefined {
  const view = viewOf(bytes)
  if (view.getUint32(0) !== REQUEST) return undefined
  return {
    flags: view.getUint16(4),
    command: view.getUint16(6),
    cookie: { high: view.getUint32(8), low: view.getUint32(12) },
    offset: getUint64(view, 16),
    length: view.getUint32(24),
  }
}

function setCookie(view: DataView, at: number, { high, low }: Cookie): void {
  view.setUint32(at, high)
  view.setUint32(at + 4, low)
}

function setSimpleHeader(view: DataView, cookie: Cookie, error: number): void {
  view.setUint32(0, SIMPLE_REPLY)
  view.setUint32(4, error)
  setCookie(view, 8, cookie)
}

export function encodeSimpleReply(cookie: Cookie, error?: ErrorName): Uint8Array {
  const bytes = new Uint8Array(SIMPLE_HEADER_BYTES)
  setSimpleHeader(viewOf(bytes), cookie, error === undefined ? 0 : ERRORS[error])
  return bytes
}

/** Writes the header of a chunk that is the only one of its reply. */
function setChunkHeader(
  view: DataView,
  {
    cookie,
    type,
    length,
  }: { readonly cookie: Cookie; readonly type: number; readonly length: number },
): void {
  view.setUint32(0, STRUCTURED_REPLY)
  view.setUint16(4, CHUNK_DONE)
  view.setUint16(6, type)
  setCookie(view, 8, cookie)
  view.setUint32(16, length)
}

/** Returns the size of the header that {@link setReadHeader} writes. */
export const readHeaderBytes = (isStructured: boolean): number =>
  isStructured ? CHUNK_HEADER_BYTES + 8 : SIMPLE_HEADER_BYTES

/** Writes the header of a read reply at the start of `bytes`. */
export function setReadHeader(
  bytes: Uint8Array,
  { cookie, offset, length }: RequestHeader,
  isStructured: boolean,
): void {
  const view = viewOf(bytes)
  if (isStructured) {
    setChunkHeader(view, { cookie, type: CHUNKS.OFFSET_DATA, length: 8 + length })
    setUint64(view, CHUNK_HEADER_BYTES, offset)
  } else {
    setSimpleHeader(view, cookie, 0)
  }
}

/** Encodes an empty structured reply. */
export function encodeEmptyReply(cookie: Cookie): Uint8Array {
  const bytes = new Uint8Array(CHUNK_HEADER_BYTES)
  setChunkHeader(viewOf(bytes), { cookie, type: CHUNKS.NONE, length: 0 })
  return bytes
}

/** Encodes a structured error reply. `message` must fit in `STRING_BYTES_MAX`. */
export function encodeError(cookie: Cookie, error: ErrorName, message: string): Uint8Array {
  const text = encoder.encode(message)
  const bytes = new Uint8Array(CHUNK_HEADER_BYTES + 6 + text.length)
  const view = viewOf(bytes)
  setChunkHeader(view, { cookie, type: CHUNKS.ERROR, length: 6 + text.length })
  view.setUint32(CHUNK_HEADER_BYTES, ERRORS[error])
  view.setUint16(CHUNK_HEADER_BYTES + 4, text.length)
  bytes.set(text, CHUNK_HEADER_BYTES + 6)
  return bytes
}

export interface StatusExtent {
  readonly length: number
  readonly state: number
}

export function encodeBlockStatus(
  cookie: Cookie,
  contextId: number,
  extents: readonly StatusExtent[],
): Uint8Array {
  const length = 4 + 8 * extents.length
  const bytes = new Uint8Array(CHUNK_HEADER_BYTES + length)
  const view = viewOf(bytes)
  setChunkHeader(view, { cookie, type: CHUNKS.BLOCK_STATUS, length })
  view.setUint32(CHUNK_HEADER_BYTES, contextId)
  for (const [index, extent] of extents.entries()) {
    const at = CHUNK_HEADER_BYTES + 4 + 8 * index
    view.setUint32(at, extent.length)
    view.setUint32(at + 4, extent.state)
  }
  return bytes
}
