import { Duplex } from 'node:stream'
import { type PoolingStream, readHalfOpen } from '@mycelium/interface/streams'
import type { ResetCode } from './core/mux-types.ts'

/** The smallest chunk whose memory is worth a write callback. */
const RECYCLED_BYTES_MIN: number = 16 * 1024

/**
 * Unread chunks are joined up to this size. Each chunk takes about 200 bytes of heap, so a window
 * full of one-byte frames would otherwise take 200 times its size.
 */
const SMALL_CHUNK_BYTES = 1_024

/** Decides when the bytes of one direction of a stream may pass. */
export interface StreamPacer {
  /**
   * Returns true if `bytes` may pass now. Otherwise it calls `onAdmitted` later, and is not asked
   * again until then.
   */
  admit(bytes: number, onAdmitted: () => void): boolean
}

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
export class MuxStream extends Duplex implements PoolingStream {
  readonly smallChunkBytes: number = SMALL_CHUNK_BYTES
  readonly #host: StreamHost
  readonly #id: number
  /** Received data that has not been requested yet. The granted credit bounds it. */
  readonly #chunks: Uint8Array[] = []
  #isEnded = false
  #isWanted = false
  #receivedBytes = 0
  #sentBytes = 0
  /** What the pacer has said about the first chunk. */
  #admission: 'none' | 'awaited' | 'given' = 'none'
  sendPacer: StreamPacer | undefined
  receivePacer: StreamPacer | undefined
  /** The code sent to the peer if this stream is destroyed before it ends. */
  resetCode: ResetCode = 'aborted'

  constructor(host: StreamHost, id: number, readableHighWaterMark?: number) {
    super({ allowHalfOpen: true, readableHighWaterMark })
    this.#host = host
    this.#id = id
  }

  /** The number of bytes received, whether read or not. */
  get receivedBytes(): number {
    return this.#receivedBytes
  }

  /** The number of bytes handed to the multiplexer. */
  get sentBytes(): number {
    return this.#sentBytes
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
      // The first chunk keeps its size, because the pacer may have been asked about it.
      const last = this.#chunks.length > 1 ? this.#chunks.at(-1) : undefined
      if (last === undefined || last.byteLength + part.byteLength > SMALL_CHUNK_BYTES) {
        this.#chunks.push(part)
      } else {
        const joined = Buffer.allocUnsafeSlow(last.byteLength + part.byteLength)
        joined.set(last)
        joined.set(part, last.byteLength)
        this.#chunks[this.#chunks.length - 1] = joined
      }
    }
    this.#pump()
  }

  /** Delivers the end of the data. Only the host calls this. */
  deliverEnd(): void {
    this.#isEnded = true
    this.#pump()
  }

  override [Symbol.asyncIterator](): AsyncGenerator<Buffer, undefined> {
    return readHalfOpen(this)
  }

  #pump(): void {
    while (this.#isWanted) {
      const [chunk] = this.#chunks
      if (chunk === undefined || !this.#isAdmitted(chunk)) break
      this.#chunks.shift()
      this.#admission = 'none'
      this.#host.consumed(this.#id, chunk.byteLength)
      this.#isWanted = this.push(chunk)
    }
    if (this.#isEnded && this.#chunks.length === 0) {
      this.#isEnded = false
      this.push(null)
    }
  }

  #isAdmitted({ byteLength }: Uint8Array): boolean {
    if (this.receivePacer === undefined || this.#admission === 'given') return true
    if (this.#admission === 'awaited') return false
    const isAdmitted = this.receivePacer.admit(byteLength, () => {
      this.#admission = 'given'
      this.#pump()
    })
    if (!isAdmitted) this.#admission = 'awaited'
    return isAdmitted
  }

  #send(parts: readonly Uint8Array[], onDrained: () => void): void {
    const bytes = parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
    // An empty write makes no frame, so the multiplexer would never report it as drained.
    if (bytes === 0) return onDrained()
    const send = (): void => {
      this.#sentBytes += bytes
      this.#host.write(this.#id, parts, onDrained)
    }
    if (this.sendPacer?.admit(bytes, send) !== false) send()
  }

  override _read(): void {
    this.#isWanted = true
    this.#pump()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: () => void): void {
    this.#send([chunk], callback)
  }

  override _writev(
    chunks: readonly { readonly chunk: Buffer }[],
    callback: (error?: Error | null) => void,
  ): void {
    this.#send(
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
