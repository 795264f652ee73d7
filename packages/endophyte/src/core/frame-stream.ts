/** QEMU's network sockets prefix each Ethernet frame with a 4-byte big-endian length. */
import { NetworkStreamError } from '../errors.ts'

const LENGTH_BYTES = 4
/** The longest frame that QEMU sends: NET_BUFSIZE in its include/net/net.h. */
export const STREAM_FRAME_BYTES_MAX = 69_632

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
    const all = this.#rest.length === 0 ? bytes : join(this.#rest, bytes)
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

function join(one: Uint8Array, other: Uint8Array): Uint8Array {
  const joined = new Uint8Array(one.length + other.length)
  joined.set(one)
  joined.set(other, one.length)
  return joined
}
