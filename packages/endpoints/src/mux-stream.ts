import { Duplex } from 'node:stream'
import type { ResetCode } from './core/mux-types.ts'

/** What carries the bytes of a {@link MuxStream}. */
export interface StreamHost {
  write(id: number, parts: readonly Uint8Array[], onDrained: () => void): void
  end(id: number, onDrained: () => void): void
  consumed(id: number, bytes: number): void
  release(id: number, code: ResetCode): void
}

/**
 * One stream as Node knows them, with an end of its own in each direction. What was written must
 * never be changed, also not after its callback: the channel reads it in place, again if a link
 * breaks. The copy and its garbage were a third of the processor time of a serving end; sockets and
 * parsers give each chunk memory of its own.
 */
export class MuxStream extends Duplex {
  readonly #host: StreamHost
  readonly #id: number
  /** Came, and is not wanted yet; bounded by what was granted. */
  readonly #chunks: Uint8Array[] = []
  #isEnded = false
  #isWanted = false
  #receivedBytes = 0
  /** Said to the other end if this one is destroyed before its end. */
  resetCode: ResetCode = 'aborted'

  constructor(host: StreamHost, id: number) {
    super({ allowHalfOpen: true })
    this.#host = host
    this.#id = id
  }

  /** How many bytes have come, read or not. */
  get receivedBytes(): number {
    return this.#receivedBytes
  }

  /** How many of them nobody has read. */
  get unreadBytes(): number {
    return this.#chunks.reduce((sum, { byteLength }) => sum + byteLength, this.readableLength)
  }

  /** Takes what came. Only for the host. */
  deliver(parts: readonly Uint8Array[]): void {
    for (const part of parts) {
      this.#receivedBytes += part.byteLength
      this.#chunks.push(part)
    }
    this.#pump()
  }

  /** Nothing more comes. Only for the host. */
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
