/**
 * The wire format of stream frames, little-endian: type u8, flags u8 (1 in `data` if the sender is
 * out of credit, otherwise 0), stream u48, and then:
 *
 * - `open`, `accept`, `end`: nothing
 * - `open` with a label (type 8): up to {@link LABEL_BYTES_MAX} bytes of UTF-8
 * - `data`: 1 to {@link DATA_BYTES_MAX} bytes
 * - `reset`: code u8
 * - `credit`: bytes u32, 1 to {@link WINDOW_BYTES_MAX}
 *
 * A channel message is one frame or a bundle. A bundle is the byte 7 followed by frames, each
 * prefixed by its u16 length. Bundles are sent only to a peer that has sent the {@link GREETING}.
 */
import {
  DATA_BYTES_MAX,
  FRAME_HEADER_BYTES,
  LABEL_BYTES_MAX,
  WINDOW_BYTES_MAX,
} from './constants.ts'
import type { MuxFrame, ResetCode } from './core/mux-types.ts'
import { StreamFrameError } from './errors.ts'

const TYPES = { open: 1, accept: 2, data: 3, end: 4, reset: 5, credit: 6 } as const
const BUNDLE = 7
const LABELLED_OPEN = 8
const TYPE_NAMES = new Map<number, MuxFrame['type']>(
  (Object.entries(TYPES) as [MuxFrame['type'], number][]).map(([name, code]) => [code, name]),
).set(LABELLED_OPEN, 'open')
const LENGTH_BYTES = 2
const STARVED = 1
const RESET_CODES: readonly ResetCode[] = [
  'unknown-service',
  'not-allowed',
  'unreachable',
  'busy',
  'aborted',
]

/** The maximum size of a bundle. It blocks other streams like a frame, so it is no larger. */
export const BUNDLE_BYTES_MAX: number = DATA_BYTES_MAX

/**
 * Announces that the sender can read bundles. An opener that greets never opens stream 1, so older
 * versions ignore this as late credit. No version grants so little real credit.
 */
export const GREETING: MuxFrame & { readonly type: 'credit' } = { type: 'credit', id: 1, bytes: 1 }

export function isGreeting(frame: MuxFrame): boolean {
  return frame.type === 'credit' && frame.id === GREETING.id && frame.bytes === GREETING.bytes
}

/** The body size of each frame type whose size is fixed. */
const BODY_BYTES: Readonly<Record<Exclude<MuxFrame['type'], 'data'>, number>> = {
  open: 0,
  accept: 0,
  end: 0,
  reset: 1,
  credit: 4,
}

/** Encodes a frame as a header followed, for data, by the uncopied parts. */
export function encodeFrame(frame: MuxFrame): Uint8Array[] {
  const bodyBytes = frame.type === 'data' ? 0 : BODY_BYTES[frame.type]
  // Use Node's buffer pool, because a separate allocation would dominate the cost.
  const bytes = Buffer.allocUnsafe(FRAME_HEADER_BYTES + bodyBytes)
  bytes[0] = TYPES[frame.type]
  bytes[1] = frame.type === 'data' && frame.isStarved ? STARVED : 0
  bytes.writeUIntLE(frame.id, 2, 6)
  switch (frame.type) {
    case 'data':
      return [bytes, ...frame.parts]
    case 'reset':
      bytes[FRAME_HEADER_BYTES] = RESET_CODES.indexOf(frame.code)
      break
    case 'credit':
      bytes.writeUInt32LE(frame.bytes, FRAME_HEADER_BYTES)
      break
    case 'open':
      if (frame.label === undefined) break
      bytes[0] = LABELLED_OPEN
      return [bytes, Buffer.from(frame.label)]
    case 'accept':
    case 'end':
      break
  }
  return [bytes]
}

/** Returns the most bytes that an encoded frame adds to a bundle. */
export function bundledBytes(frame: readonly Uint8Array[]): number {
  return frame.reduce((sum, { byteLength }) => sum + byteLength, 1 + LENGTH_BYTES)
}

/** Joins encoded frames into one message. */
export function encodeBundle(frames: readonly (readonly Uint8Array[])[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(frames.reduce((sum, frame) => sum + bundledBytes(frame), 0))
  let at = bytes.writeUInt8(BUNDLE)
  for (const frame of frames) {
    const lengthAt = at
    at += LENGTH_BYTES
    for (const part of frame) {
      bytes.set(part, at)
      at += part.byteLength
    }
    bytes.writeUInt16LE(at - lengthAt - LENGTH_BYTES, lengthAt)
  }
  return bytes.subarray(0, at)
}

/**
 * Decodes a message. Frames of a bundle are copied, so that a few unread bytes do not keep the
 * whole bundle in memory.
 *
 * @throws {StreamFrameError} `ERR_ENDPOINTS_FRAME`
 */
export function decodeFrames(bytes: Uint8Array): MuxFrame[] {
  if (bytes[0] !== BUNDLE) return [decodeFrame(bytes)]
  if (bytes.byteLength > BUNDLE_BYTES_MAX) {
    throw new StreamFrameError(`a bundle of ${bytes.byteLength} bytes`)
  }
  const frames: MuxFrame[] = []
  for (let at = 1; at < bytes.byteLength;) {
    const start = at + LENGTH_BYTES
    at = start + readNumber(bytes, at, LENGTH_BYTES)
    if (at > bytes.byteLength) throw new StreamFrameError('a bundle that is cut off')
    frames.push(decodeFrame(new Uint8Array(bytes.subarray(start, at))))
  }
  return frames
}

/**
 * Decodes a single frame. Its data is a view of `bytes`, not a copy.
 *
 * @throws {StreamFrameError} `ERR_ENDPOINTS_FRAME`
 */
export function decodeFrame(bytes: Uint8Array): MuxFrame {
  if (bytes.byteLength < FRAME_HEADER_BYTES) {
    throw new StreamFrameError(`${bytes.byteLength} bytes are too few for a header`)
  }
  const type = TYPE_NAMES.get(readNumber(bytes, 0, 1))
  const flags = readNumber(bytes, 1, 1)
  const id = readNumber(bytes, 2, 6)
  if (type === undefined) throw new StreamFrameError(`unknown type ${bytes[0]}`)
  if (id === 0) throw new StreamFrameError('stream 0')
  if (flags > (type === 'data' ? STARVED : 0)) throw new StreamFrameError(`flags ${flags}`)
  const bodyBytes = bytes.byteLength - FRAME_HEADER_BYTES
  if (bytes[0] === LABELLED_OPEN) {
    return { type: 'open', id, label: decodeLabel(bytes.subarray(FRAME_HEADER_BYTES)) }
  }
  const fits =
    type === 'data' ? bodyBytes >= 1 && bodyBytes <= DATA_BYTES_MAX : bodyBytes === BODY_BYTES[type]
  if (!fits) throw new StreamFrameError(`${type} cannot have ${bodyBytes} bytes`)
  switch (type) {
    case 'data':
      return { type, id, isStarved: flags === STARVED, parts: [bytes.subarray(FRAME_HEADER_BYTES)] }
    case 'reset': {
      const code = RESET_CODES[readNumber(bytes, FRAME_HEADER_BYTES, 1)]
      if (code === undefined) throw new StreamFrameError('unknown code of a reset')
      return { type, id, code }
    }
    case 'credit': {
      const credit = readNumber(bytes, FRAME_HEADER_BYTES, 4)
      if (credit < 1 || credit > WINDOW_BYTES_MAX) throw new StreamFrameError(`credit ${credit}`)
      return { type, id, bytes: credit }
    }
    case 'open':
    case 'accept':
    case 'end':
      return { type, id }
  }
}

function decodeLabel(bytes: Uint8Array): string {
  const raw = Buffer.from(bytes.subarray(0, LABEL_BYTES_MAX))
  const label = raw.toString()
  if (Buffer.from(label).equals(bytes)) return label
  throw new StreamFrameError('a label that is too long or not UTF-8')
}

/** Reads a little-endian number, without the cost of a `DataView`. Missing bytes count as 0. */
function readNumber(bytes: Uint8Array, at: number, size: number): number {
  let value = 0
  for (let index = at + size - 1; index >= at; index--) value = value * 256 + (bytes[index] ?? 0)
  return value
}
