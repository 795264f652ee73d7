/**
 * The frames between a device's daemon and `guest/serial.c` of the package `images`. Each has a
 * byte for its type, two for the length of its payload, and that. Numbers are big-endian.
 */
import { FrameSplitter, viewOf } from '@mycelium/interface/bytes'

const HEADER_BYTES = 3
export const PAYLOAD_BYTES_MAX = 4_096
const TYPES = { hello: 1, data: 2, ack: 3, ping: 4, line: 5 } as const

/** The settings of a port that reach its device. A pseudo-terminal always has 8 bits, no parity. */
export interface LineSettings {
  readonly baud: number
  readonly hasTwoStopBits: boolean
  readonly hasFlowControl: boolean
}

/** The offset of an `ack` is the number of bytes that have been passed on. */
type Transfer =
  | { readonly type: 'data'; readonly bytes: Uint8Array }
  | { readonly type: 'ack'; readonly offset: number }

export type ToGuest =
  | Transfer
  | { readonly type: 'hello'; readonly client: bigint }
  | { readonly type: 'ping' }

export type FromGuest =
  | Transfer
  | { readonly type: 'hello'; readonly session: bigint; readonly offset: number }
  | { readonly type: 'line'; readonly settings: LineSettings }

export function encodeFrame(frame: ToGuest): Uint8Array {
  const length = frame.type === 'data' ? frame.bytes.length : frame.type === 'ping' ? 0 : 8
  const bytes = new Uint8Array(HEADER_BYTES + length)
  const view = new DataView(bytes.buffer)
  view.setUint8(0, TYPES[frame.type])
  view.setUint16(1, length)
  if (frame.type === 'data') bytes.set(frame.bytes, HEADER_BYTES)
  if (frame.type === 'hello') view.setBigUint64(HEADER_BYTES, frame.client)
  if (frame.type === 'ack') view.setBigUint64(HEADER_BYTES, BigInt(frame.offset))
  return bytes
}

export class FrameDecoder {
  readonly #splitter = new FrameSplitter({
    headerBytes: HEADER_BYTES,
    bodyBytesOf: (header) => header.getUint16(1),
    isCopied: true,
  })

  /** @throws {RangeError} a frame is malformed */
  push(bytes: Uint8Array): FromGuest[] {
    const { header } = this.#splitter
    return Array.from(this.#splitter.push(bytes), (body) => decode(header.getUint8(0), body))
  }
}

function decode(type: number, bytes: Uint8Array): FromGuest {
  const view = viewOf(bytes)
  if (type === TYPES.data) return { type: 'data', bytes }
  if (type === TYPES.ack) return { type: 'ack', offset: Number(view.getBigUint64(0)) }
  if (type === TYPES.hello)
    return { type: 'hello', session: view.getBigUint64(0), offset: Number(view.getBigUint64(8)) }
  if (type !== TYPES.line) throw new RangeError(`a frame has the unknown type ${type}`)
  const [baud, flags] = [view.getUint32(0), view.getUint32(4)]
  const settings = { baud, hasTwoStopBits: (flags & 1) !== 0, hasFlowControl: (flags & 2) !== 0 }
  return { type: 'line', settings }
}
