/** QEMU's network sockets prefix each Ethernet frame with a 4-byte big-endian length. */
import { concatBytes } from '@mycelium/interface/bytes'
import { NetworkStreamError } from '../../errors.ts'

const LENGTH_BYTES = 4
/** The longest frame that QEMU sends: NET_BUFSIZE in its include/net/net.h. */
export const STREAM_FRAME_BYTES_MAX = 69_632

/** The shortest frame on a real Ethernet, without its checksum. */
const WIRE_BYTES_MIN = 60

const NOTHING = new Uint8Array(0)

/** Cuts the stream into whole frames. */
export class FrameStream {
  /** The start of an incomplete frame. */
  #rest: Uint8Array = NOTHING

  /**
   * Adds bytes and returns all complete frames with their length prefixes, or undefined if there is
   * none. The result is a view of `bytes` where possible.
   *
   * @throws {NetworkStreamError} `ERR_ENDOPHYTE_NETWORK_STREAM`
   */
  push(bytes: Uint8Array): Uint8Array | undefined {
    const all = this.#rest.length === 0 ? bytes : concatBytes([this.#rest, bytes])
    const view = new DataView(all.buffer, all.byteOffset, all.byteLength)
    let end = 0
    while (end + LENGTH_BYTES <= all.length) {
      const length = view.getUint32(end)
      if (length > STREAM_FRAME_BYTES_MAX) {
        throw new NetworkStreamError(`QEMU sent a frame of ${length} bytes`)
      }
      if (end + LENGTH_BYTES + length > all.length) break
      end += LENGTH_BYTES + length
    }
    this.#rest = end === all.length ? NOTHING : all.slice(end)
    return end === 0 ? undefined : all.subarray(0, end)
  }
}

/**
 * Offers each of some whole frames to `take`, by its range without the length prefix.
 * @returns the runs of frames that were not taken, as views
 */
export function takeFrames(
  frames: Uint8Array,
  take: (start: number, end: number) => boolean,
): readonly Uint8Array[] {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
  const others: Uint8Array[] = []
  let start = 0
  for (let at = 0; at < frames.length;) {
    const end = at + LENGTH_BYTES + view.getUint32(at)
    if (take(at + LENGTH_BYTES, end)) {
      if (start < at) others.push(frames.subarray(start, at))
      start = end
    }
    at = end
  }
  if (start < frames.length) others.push(frames.subarray(start))
  return others
}

/** Pads short frames with zeroes, as a real network does. Returns `frames` if none is short. */
export function padFrames(frames: Uint8Array): Uint8Array {
  const all: Uint8Array[] = []
  takeFrames(frames, (start, end) => {
    all.push(frames.subarray(start, end))
    return true
  })
  if (all.every(({ length }) => length >= WIRE_BYTES_MIN)) return frames
  const padded = new Uint8Array(frames.length + all.length * WIRE_BYTES_MIN)
  const view = new DataView(padded.buffer)
  let at = 0
  for (const frame of all) {
    const length = Math.max(frame.length, WIRE_BYTES_MIN)
    view.setUint32(at, length)
    padded.set(frame, at + LENGTH_BYTES)
    at += LENGTH_BYTES + length
  }
  return padded.subarray(0, at)
}
