import type { OnReadOpts } from 'node:net'
import type { Writable } from 'node:stream'
import { DATA_BYTES_MAX } from './constants.ts'

/** The most bytes of one read. More need fewer system calls, but more memory per blocked stream. */
export const READ_BYTES_MAX: number = 4 * DATA_BYTES_MAX

/** The most blocks that wait for reuse: what one stream sends with the largest window. */
const FREE_BLOCKS_MAX = 64

/**
 * Reusable memory for what sockets read. Node allocates a buffer for each read, and collecting
 * those took a fifth of a download's CPU time.
 */
export class ReadBuffers {
  /** All sockets read into this buffer, so that an idle one holds no memory. */
  readonly #shared = Buffer.allocUnsafeSlow(READ_BYTES_MAX)
  /** The free blocks. The garbage collector may take them, so that an idle process shrinks. */
  #free = new WeakRef<ArrayBufferLike[]>([])
  /** How many bytes of each block in use have not been released. */
  readonly #heldBytes = new WeakMap<ArrayBufferLike, number>()

  /** Returns the `onread` option of a socket that writes to `to`, and pauses when that is full. */
  into(to: Writable): OnReadOpts {
    return {
      buffer: this.#shared,
      callback: (bytes) => to.write(this.copy(this.#shared.subarray(0, bytes))),
    }
  }

  /** Copies at most {@link READ_BYTES_MAX} bytes. Only data that fills half a block gets one. */
  copy(bytes: Uint8Array): Buffer {
    const { byteLength } = bytes
    const isSmall = byteLength < READ_BYTES_MAX / 2
    const copy = isSmall ? Buffer.allocUnsafeSlow(byteLength) : this.#take(byteLength)
    copy.set(bytes)
    return copy
  }

  /**
   * Releases a part of a copy, at most once, and ignores other memory. A block is reused when all
   * its parts are released. Otherwise it is left to the garbage collector.
   */
  release({ buffer, byteLength }: Uint8Array): void {
    const heldBytes = this.#heldBytes.get(buffer)
    if (heldBytes === undefined) return
    this.#heldBytes.set(buffer, heldBytes - byteLength)
    if (heldBytes !== byteLength) return
    const free = this.#free.deref()
    if (free === undefined) this.#free = new WeakRef([buffer])
    else if (free.length < FREE_BLOCKS_MAX) free.push(buffer)
  }

  #take(bytes: number): Buffer {
    const block = this.#free.deref()?.pop() ?? Buffer.allocUnsafeSlow(READ_BYTES_MAX).buffer
    this.#heldBytes.set(block, bytes)
    return Buffer.from(block, 0, bytes)
  }
}
