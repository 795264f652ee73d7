/** Frames of HTTP/2 (RFC 9113, sections 4 and 6). */

/** The connection preface, which a client sends before its settings. */
export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')

export const DATA = 0x0
export const HEADERS = 0x1
export const RST_STREAM = 0x3
export const SETTINGS = 0x4
export const PING = 0x6
export const GOAWAY = 0x7
export const WINDOW_UPDATE = 0x8
export const CONTINUATION = 0x9

export const ACK = 0x1
export const END_STREAM = 0x1
export const END_HEADERS = 0x4
export const PADDED = 0x8
export const PRIORITY = 0x20

export const SETTING_HEADER_TABLE_SIZE = 0x1
export const SETTING_ENABLE_PUSH = 0x2
export const SETTING_MAX_CONCURRENT_STREAMS = 0x3
export const SETTING_INITIAL_WINDOW_SIZE = 0x4

/** The default maximum size of a frame's payload. */
export const FRAME_BYTES_MAX = 16_384

/** The initial flow control window of a connection and of each stream. */
export const WINDOW_BYTES = 65_535

const HEAD_BYTES = 9
const SETTING_BYTES = 6

export interface Frame {
  readonly type: number
  readonly flags: number
  /** The stream id, or 0 for the connection. */
  readonly stream: number
  readonly payload: Buffer
}

export function encodeFrame({ type, flags, stream, payload }: Frame): Buffer {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + payload.length)
  bytes.writeUIntBE(payload.length, 0, 3)
  bytes[3] = type
  bytes[4] = flags
  bytes.writeUInt32BE(stream, 5)
  bytes.set(payload, HEAD_BYTES)
  return bytes
}

export function encodeUint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  bytes.writeUInt32BE(value)
  return bytes
}

type Setting = readonly [identifier: number, value: number]

export function encodeSettings(settings: readonly Setting[]): Buffer {
  const bytes = Buffer.alloc(settings.length * SETTING_BYTES)
  for (const [index, [identifier, value]] of settings.entries()) {
    bytes.writeUInt16BE(identifier, index * SETTING_BYTES)
    bytes.writeUInt32BE(value, index * SETTING_BYTES + 2)
  }
  return bytes
}

export function decodeSettings(payload: Buffer): readonly Setting[] {
  return Array.from({ length: Math.floor(payload.length / SETTING_BYTES) }, (_, index) => [
    payload.readUInt16BE(index * SETTING_BYTES),
    payload.readUInt32BE(index * SETTING_BYTES + 2),
  ])
}

/** Cuts a stream of bytes into frames. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0)

  /**
   * Calls `take` for each complete frame.
   * @throws {RangeError} if a frame is too long
   */
  read(chunk: Buffer, take: (frame: Frame) => void): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    let offset = 0
    while (bytes.length - offset >= HEAD_BYTES) {
      const length = bytes.readUIntBE(offset, 3)
      if (length > FRAME_BYTES_MAX) throw new RangeError(`frame has ${length} bytes`)
      const start = offset + HEAD_BYTES
      if (bytes.length - start < length) break
      take({
        type: bytes[offset + 3] ?? 0,
        flags: bytes[offset + 4] ?? 0,
        stream: bytes.readUInt32BE(offset + 5) & 0x7fff_ffff,
        payload: bytes.subarray(start, start + length),
      })
      offset = start + length
    }
    this.#rest = bytes.subarray(offset)
  }
}
