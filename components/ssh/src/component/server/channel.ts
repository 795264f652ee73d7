import { Serial } from '@mycelium/interface/serial'
import { unlessAborted } from '@mycelium/interface/system'
import type { ServerChannel } from 'ssh2'
import { PACKET_BYTES_MIN } from '../../constants.ts'
import { PageQueue } from '../../core/page-queue.ts'
import type { TerminalSize } from '../../core/route.ts'
import {
  divertInput,
  drained,
  forgetWrite,
  packetBytesOf,
  type Transport,
} from './ssh2-internals.ts'

export type OutputStream = 'stdout' | 'stderr'

/** An open SSH channel, with back-pressure in both directions. */
export class Channel {
  readonly #transport: Transport
  readonly #stream: ServerChannel
  readonly #closed: AbortSignal
  readonly #writes = new Serial()
  readonly #input = new PageQueue()
  readonly #openWindow: () => void
  #changed = Promise.withResolvers<void>()
  #size: TerminalSize | undefined
  #hasToldEnd = false

  constructor(transport: Transport, stream: ServerChannel, closed: AbortSignal) {
    this.#transport = transport
    this.#stream = stream
    this.#closed = closed
    this.#openWindow = divertInput(stream, (bytes) => {
      this.#input.add(bytes)
      this.#changed.resolve()
    })
    for (const event of ['readable', 'end']) stream.on(event, () => this.#changed.resolve())
    for (const output of [stream, stream.stderr]) output.on('error', () => {}) // `write` reports it
  }

  /** Makes the size the next message. It replaces one that has not been received. */
  resize(size: TerminalSize): void {
    this.#size = size
    this.#changed.resolve()
  }

  /** Returns the client's next bytes, or the message `resize` or `end`. */
  async receive(): Promise<object> {
    for (const stream = this.#stream; ; await unlessAborted(this.#changed.promise, this.#closed)) {
      this.#changed = Promise.withResolvers()
      const size = this.#size
      this.#size = undefined
      if (size) return { type: 'resize', ...size }
      const bytes = this.#input.take()
      if (bytes) return bytes
      this.#openWindow()
      stream.read() // this finds the end
      if (!stream.readableEnded || this.#hasToldEnd) continue
      this.#hasToldEnd = true
      return { type: 'end' }
    }
  }

  /** Resolves when there is room for more. Rejects once the channel is closed. */
  write(to: OutputStream, content: Uint8Array | string): Promise<void> {
    return this.#writes.run(async () => {
      this.#closed.throwIfAborted()
      // ssh2 encrypts all packets of a write at once, so tiny ones would block the daemon.
      if (packetBytesOf(this.#stream) < PACKET_BYTES_MIN)
        throw new RangeError('the packets of the channel are too small')
      const output = to === 'stdout' ? this.#stream : this.#stream.stderr
      const written = new Promise<Error | null | undefined>((done) => output.write(content, done))
      const error = await unlessAborted(written, this.#closed)
      if (error) throw error
      forgetWrite(this.#stream)
      await drained(this.#transport, this.#closed)
    })
  }

  /** Ends the output, and discards further input. Only a session sends its exit code. */
  close(exitCode = 0): void {
    this.#stream.exit(exitCode)
    this.#stream.eof()
    this.#stream.close()
    // ssh2 reports that the client has closed its side only after all input has been read.
    this.#stream.removeAllListeners('readable').on('data', () => {})
  }
}
