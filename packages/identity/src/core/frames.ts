import { concatBytes } from '@mycelium/interface/bytes'
import { WIRE_FRAME_BYTES_MAX, WIRE_HEADER_BYTES } from '../constants.ts'

/**
 * Holds the bytes of a stream, and gives out frames with a 2-byte big-endian length prefix on
 * demand, so that what follows the last one can go to another reader. It buffers at most one frame
 * and one chunk, if the caller drains `next` after each `push`.
 */
export class FrameBuffer {
  #pending: Uint8Array = new Uint8Array(0)

  /** Adds a chunk of any size, and takes ownership of it. */
  push(bytes: Uint8Array): void {
    this.#pending = this.#pending.byteLength === 0 ? bytes : concatBytes([this.#pending, bytes])
  }

  /**
   * Returns the next frame without its header, or `undefined` if more bytes are needed. `malformed`
   * means an empty or oversized frame, after which the stream is unusable.
   */
  next(): Uint8Array | 'malformed' | undefined {
    const [high, low] = this.#pending
    if (high === undefined || low === undefined) return undefined
    const length = high * 256 + low
    // Reject on the header alone, so that no memory is spent on the body.
    if (length === 0 || length > WIRE_FRAME_BYTES_MAX) return 'malformed'
    const end = WIRE_HEADER_BYTES + length
    if (this.#pending.byteLength < end) return undefined
    const frame = this.#pending.slice(WIRE_HEADER_BYTES, end)
    this.#pending = this.#pending.subarray(end)
    return frame
  }

  /** Removes and returns the unconsumed bytes, for the stream's next reader. */
  rest(): Uint8Array {
    const rest = this.#pending
    this.#pending = new Uint8Array(0)
    return rest
  }
}

/**
 * Returns a frame with its length prefix.
 *
 * @throws {RangeError} `frame` is empty or above the limit
 */
export function addFrameHeader(frame: Uint8Array): Uint8Array {
  const length = frame.byteLength
  if (length === 0 || length > WIRE_FRAME_BYTES_MAX) {
    throw new RangeError(`frame must have 1..${WIRE_FRAME_BYTES_MAX} bytes, got ${length}`)
  }
  const bytes = new Uint8Array(WIRE_HEADER_BYTES + length)
  bytes[0] = length >>> 8
  bytes[1] = length & 0xff
  bytes.set(frame, WIRE_HEADER_BYTES)
  return bytes
}
