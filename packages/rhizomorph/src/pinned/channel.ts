import type { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { checkSource } from '../arguments.ts'
import type { LinkedChannel } from '../linked-channel.ts'
import { toNodeStream } from './node-stream.ts'

/** One message: 1 to `messageBytesMax` bytes, or text that is sent as UTF-8. */
export type Message = Uint8Array | string

/**
 * A channel of `listen` or `connect`. Messages arrive once, whole and in order. It has one reader
 * at a time: a loop over it, `receive`, `source` or the Node stream. Calls reject with the
 * `ERR_BULK_` codes.
 */
export interface Channel extends AsyncIterable<Uint8Array>, AsyncDisposable {
  /** The fingerprint of the other end's key. */
  readonly peer: string
  /** The channel underneath, with its events, links and priorities. */
  readonly bulk: LinkedChannel
  /** Resolves when the message is in the send buffer, and waits while that is full. */
  send(message: Message, options?: AbortOptions): Promise<void>
  /**
   * Yields the messages until the other end has ended or closed. It throws if the channel fails, so
   * a partial transfer never looks complete. Leaving the loop early closes the channel. After an
   * abort of `signal`, the channel stays open and can be read again.
   */
  receive(options?: AbortOptions): AsyncGenerator<Uint8Array, void, undefined>
  /** With `sink`, this makes the channel a duplex for `pipe()` of it-pipe. */
  readonly source: AsyncIterable<Uint8Array>
  /** Sends each item as a message, and then ends. If `source` throws, the channel is aborted. */
  sink(source: AsyncIterable<Message> | Iterable<Message>): Promise<void>
  /**
   * Returns the channel as a stream of bytes, the same one each time. Destroying it in the middle
   * of a transfer aborts the channel.
   */
  toNodeStream(): Duplex
  /** Tells the other end that no more messages follow. This end can still receive. */
  end(): Promise<void>
  /** Delivers what was sent, and closes both directions. It is idempotent. A signal aborts it. */
  close(options?: AbortOptions): Promise<void>
  /** Ends the channel at once. The other end gets `ERR_BULK_ABORTED`. */
  abort(reason: Error): void
}

/** The implementation of {@link Channel}. */
export class PinnedChannel implements Channel {
  readonly bulk: LinkedChannel
  #stream: Duplex | undefined

  constructor(bulk: LinkedChannel) {
    this.bulk = bulk
    this.sink = this.sink.bind(this) // `pipe()` calls it without its object
  }

  get peer(): string {
    return this.bulk.remote
  }

  async send(message: Message, options?: AbortOptions): Promise<void> {
    if (options !== undefined) checkOptions('send', options, ABORT_OPTIONS)
    await this.bulk.send(bytesOf(message), options ?? undefined)
  }

  receive(options?: AbortOptions): AsyncGenerator<Uint8Array, void, undefined> {
    checkOptions('receive', options, ABORT_OPTIONS)
    return (async function* bytesIn(bulk: LinkedChannel) {
      for await (const { bytes } of bulk.receive(options)) yield bytes
    })(this.bulk)
  }

  [Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    return this.receive()
  }

  get source(): AsyncIterable<Uint8Array> {
    return this.bulk.source
  }

  async sink(source: AsyncIterable<Message> | Iterable<Message>): Promise<void> {
    checkSource(source)
    await this.bulk.sink(
      (async function* messages() {
        for await (const message of source) yield bytesOf(message)
      })(),
    )
  }

  toNodeStream(): Duplex {
    return (this.#stream ??= toNodeStream(this.bulk))
  }

  async end(): Promise<void> {
    await this.bulk.sink([])
  }

  async close(options?: AbortOptions): Promise<void> {
    checkOptions('close', options, ABORT_OPTIONS)
    await this.bulk.close(options)
  }

  abort(reason: Error): void {
    this.bulk.abort(reason)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}

function bytesOf(message: Message): Uint8Array {
  if (typeof message === 'string') return Buffer.from(message)
  if (!(message instanceof Uint8Array)) checkType('message', message, 'string|bytes')
  return message
}
