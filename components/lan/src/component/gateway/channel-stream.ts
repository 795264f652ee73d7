import { Duplex } from 'node:stream'
import type { BulkChannel } from '@mycelium/interface'
import { joinStreams } from '@mycelium/interface/streams'

/** The first byte of a message. */
const KIND = { connected: 0, data: 1, end: 2 } as const
/** How long a closing stream waits for its last writes to arrive. */
const CLOSE_MS_MAX = 60_000

type Done = (error?: Error | null) => void

/**
 * Tunnels one TCP connection over a channel. Like a socket, it emits `connect` and can be
 * half-closed.
 */
export class ChannelStream extends Duplex {
  readonly #channel: BulkChannel
  #wanted = Promise.withResolvers<void>()

  constructor(channel: BulkChannel) {
    super()
    this.#channel = channel
    this.#receive().catch((error: unknown) => this.destroy(error as Error))
  }

  /** Pipes this stream to and from `socket`, and tells the other end that it is connected. */
  leadTo(socket: Duplex): void {
    this.#channel.send(Uint8Array.of(KIND.connected)).catch(() => {}) // `receive` reports errors
    joinStreams(this, socket)
  }

  override _read(): void {
    this.#wanted.resolve()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: Done): void {
    this.#send(chunk).then(() => done(), done)
  }

  override _final(done: Done): void {
    this.#channel.send(Uint8Array.of(KIND.end)).then(() => done(), done)
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#wanted.resolve()
    const abort = (): void => this.#channel.abort(error ?? new Error('the connection was ended'))
    const patience = { signal: AbortSignal.timeout(CLOSE_MS_MAX) }
    if (!this.writableFinished) abort()
    else if (this.readableEnded) this.#channel.close(patience).catch(abort)
    else this.#channel.flush(patience).then(abort, abort)
    done(error)
  }

  async #send(chunk: Buffer): Promise<void> {
    const step = this.#channel.messageBytesMax - 1
    for (let at = 0; at < chunk.length; at += step) {
      await this.#channel.send(
        Buffer.concat([Uint8Array.of(KIND.data), chunk.subarray(at, at + step)]),
      )
    }
  }

  async #receive(): Promise<void> {
    let isEnded = false
    for await (const { bytes } of this.#channel.receive()) {
      if (this.destroyed) return
      if (bytes[0] === KIND.connected) this.emit('connect')
      else if (bytes[0] === KIND.end) {
        isEnded = true
        this.push(null)
      } else {
        this.#wanted = Promise.withResolvers()
        if (!this.push(Buffer.from(bytes.subarray(1)))) await this.#wanted.promise
      }
    }
    if (!isEnded) throw new Error('the connection was cut short')
  }
}
