import { WIRE_FRAME_BYTES_MAX, WIRE_HEADER_BYTES } from '../constants.ts'

/** Splits a byte stream into frames, each with a 2-byte big-endian length prefix. */
export interface FrameReader {
  /** Adds a chunk of any size. The reader takes ownership of it. */
  push(bytes: Uint8Array): void
  /**
   * Returns the next frame without its header, or `undefined` if more bytes are needed. `malformed`
   * means an empty or oversized frame, after which the stream is unusable.
   */
  next(): Uint8Array | 'malformed' | undefined
  /** Removes and returns the unconsumed bytes, for the stream's next reader. */
  rest(): Uint8Array
}

/**
 * Creates a frame reader. It buffers at most one frame and one chunk, if the caller drains `next`
 * after each `push`.
 */
export function createFrameReader(): FrameReader {
  return new Reader()
}

class Reader implements FrameReader {
  #pending: Uint8Array = new Uint8Array(0)

  push(bytes: Uint8Array): void {
    if (this.#pending.byteLength === 0) {
      this.#pending = bytes
      return
    }
    const joined = new Uint8Array(this.#pending.byteLength + bytes.byteLength)
    joined.set(this.#pending)
    joined.set(bytes, this.#pending.byteLength)
    this.#pending = joined
  }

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
