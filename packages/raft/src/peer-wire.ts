/**
 * The framing of transport messages between members: either a batch of one turn's Raft messages, or
 * a chunk of a message that is too long. Both start with their kind and the group's name.
 */
import { equalBytes } from '@mycelium/interface/bytes'
import { ByteReader, ByteWriter } from './core/bytes.ts'
import type { Assembled, Chunk } from './core/reassembly.ts'
import type { Message } from './core/types.ts'
import { WireError } from './errors.ts'
import { decodeMessage, WIRE_BYTES_MAX } from './wire.ts'

export const GROUP_BYTES_MAX = 64
const BATCH = 1
const CHUNK = 2
/** The maximum size of the header of a batch or chunk: some numbers and the group's name. */
export const OVERHEAD_BYTES: number = GROUP_BYTES_MAX + 32
/** The maximum size of the length prefix of each message in a batch. */
export const MESSAGE_OVERHEAD_BYTES = 5

/** Encodes the header of a group's batches. */
export function batchPrefix(group: Uint8Array): Uint8Array {
  return prefix(BATCH, group)
}

function prefix(kind: number, group: Uint8Array): Uint8Array {
  const writer = new ByteWriter(OVERHEAD_BYTES)
  writer.number(kind)
  writer.bytes(group)
  return writer.result
}

/** Encodes the length prefix of a message in a batch. */
export function lengthPrefix(length: number): Uint8Array {
  const writer = new ByteWriter(MESSAGE_OVERHEAD_BYTES)
  writer.number(length)
  return writer.result
}

/** Encodes the header of a chunk. */
export function encodeChunkHead(
  group: Uint8Array,
  { stream, number, isLast, headLength }: Omit<Chunk, 'bytes'>,
): Uint8Array {
  const writer = new ByteWriter(OVERHEAD_BYTES)
  writer.raw(prefix(CHUNK, group))
  writer.number(stream)
  writer.number(number)
  writer.flag(isLast)
  if (number === 0) writer.number(headLength)
  return writer.result
}

/**
 * Decodes a reassembled message. A snapshot's data is a view of the input.
 *
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
export function decodeLong({ headLength, bytes }: Assembled): Message {
  if (headLength === 0) return decodeMessage(bytes)
  if (headLength > bytes.byteLength) throw new WireError('the data is truncated')
  const message = decodeMessage(bytes.subarray(0, headLength))
  if (message.type !== 'snapshot' || message.snapshot.data.byteLength > 0) {
    throw new WireError('only a snapshot may have separate data')
  }
  return { ...message, snapshot: { ...message.snapshot, data: bytes.subarray(headLength) } }
}

/**
 * Reads the header. Returns `undefined` for another group.
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
function open(bytes: Uint8Array, kind: number, group: Uint8Array): ByteReader | undefined {
  const reader = new ByteReader(bytes, WIRE_BYTES_MAX)
  if (reader.number(CHUNK) !== kind) throw new WireError('unexpected kind of transport message')
  return equalBytes(reader.view(GROUP_BYTES_MAX), group) ? reader : undefined
}

/**
 * Decodes a batch. Returns `undefined` for another group.
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
export function decodeBatch(bytes: Uint8Array, group: Uint8Array): readonly Message[] | undefined {
  const reader = open(bytes, BATCH, group)
  if (reader === undefined) return undefined
  const messages: Message[] = []
  while (reader.at < bytes.byteLength) messages.push(decodeMessage(reader.view(WIRE_BYTES_MAX)))
  return messages
}

/**
 * Decodes a chunk as a view of the input. Returns `undefined` for another group.
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
export function decodeChunk(bytes: Uint8Array, group: Uint8Array): Chunk | undefined {
  const reader = open(bytes, CHUNK, group)
  if (reader === undefined) return undefined
  const stream = reader.number()
  const number = reader.number()
  const isLast = reader.flag()
  const headLength = number === 0 ? reader.number(WIRE_BYTES_MAX) : 0
  return { stream, number, isLast, headLength, bytes: bytes.subarray(reader.at) }
}
