import { Duplex } from 'node:stream'
import type { ResetCode } from './core/mux-types.ts'

/** The smallest chunk whose memory is worth a write callback. */
const RECYCLED_BYTES_MIN: number = 16 * 1024

/** What carries the bytes of a {@link MuxStream}. */
export interface StreamHost {
  write(id: number, parts: readonly Uint8Array[], onDrained: () => void): void
  end(id: number, onDrained: () => void): void
  consumed(id: number, bytes: number): void
  recycle(chunk: Uint8Array): void
  release(id: number, code: ResetCode): void
}

/**
 * One multiplexed stream as a Node Duplex, with half-close.
 *
 * Written buffers must not be modified, even after their callback, until the connection reports
 * them as released. The channel reads them in place and may retransmit them.
 */
export class MuxStream extends Duplex {
  readonly #host: StreamHost
  readonly #id: number
  /** Received data that has not been requested yet. The granted credit bounds it. */
  readonly #chunks: Uint8Array[] = []
  #isEnded = false
  #isWanted = false
  #receivedBytes = 0
  /** The code sent to the peer if this stream is destroyed before it ends. */
  resetCode: ResetCode = 'aborted'

  constructor(host: StreamHost, id: number) {
    super({ allowHalfOpen: true })
    this.#host = host
    this.#id = id
  }

  /** The number of bytes received, whether read or not. */
  get receivedBytes(): number {
    return this.#receivedBytes
  }

  /** The number of received bytes that have not been read. */
  get unreadBytes(): number {
    return this.#chunks.reduce((sum, { byteLength }) => sum + byteLength, this.readableLength)
  }

  /**
   * Returns the callback for the last write that uses a chunk of this stream. It gives the chunk's
   * memory back to the channel, so nothing may read it afterwards.
   */
  recycler(chunk: Uint8Array): ((error?: Error | null) => void) | undefined {
    if (chunk.byteLength < RECYCLED_BYTES_MIN) return undefined
    return (error) => {
      // A write can fail while an earlier one still reads the same chunk.
      if (error === undefined || error === null) this.#host.recycle(chunk)
    }
  }

  /** Delivers received data. Only the host calls this. */
  deliver(parts: readonly Uint8Array[]): void {
    for (const part of parts) {
      this.#receivedBytes += part.byteLength
      this.#chunks.push(part)
    }
    this.#pump()
  }

  /** Delivers the end of the data. Only the host calls this. */
  deliverEnd(): void {
    this.#isEnded = true
    this.#pump()
  }

  #pump(): void {
    while (this.#isWanted) {
      const chunk = this.#chunks.shift()
      if (chunk === undefined) break
      this.#host.consumed(this.#id, chunk.byteLength)
      this.#isWanted = this.push(chunk)
    }
    if (this.#isEnded && this.#chunks.length === 0) {
      this.#isEnded = false
      this.push(null)
    }
  }

  override _read(): void {
    this.#isWanted = true
    this.#pump()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: () => void): void {
    this.#host.write(this.#id, [chunk], callback)
  }

  override _writev(
    chunks: readonly { readonly chunk: Buffer }[],
    callback: (error?: Error | null) => void,
  ): void {
    this.#host.write(
      this.#id,
      chunks.map(({ chunk }) => chunk),
      callback,
    )
  }

  override _final(callback: () => void): void {
    this.#host.end(this.#id, callback)
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#chunks.length = 0
    this.#host.release(this.#id, this.resetCode)
    callback(error)
  }
}
