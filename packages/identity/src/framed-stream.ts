import type { MessageStream } from '@libp2p/interface'
import type { Clock } from '@mycelium/interface'
import { EXCHANGE_BYTES_MAX, EXCHANGE_TIMEOUT_MS } from './constants.ts'
import { addFrameHeader, FrameBuffer } from './core/frames.ts'
import { decodeServiceMessage, encodeServiceMessage } from './core/service-messages.ts'
import type { ServiceMessage } from './core/service-messages.ts'
import { ExchangeError } from './errors.ts'

/** The message stream of one exchange, limited in bytes and time. Reads must not overlap. */
export interface FramedStream {
  /** @throws {ExchangeError} `ERR_IDENTITY_EXCHANGE`: no message, or one of another kind */
  read<Kind extends ServiceMessage['kind']>(
    ...kinds: readonly Kind[]
  ): Promise<Extract<ServiceMessage, { kind: Kind }>>
  /** Sends a message, and resolves when the stream has room again. */
  write(message: ServiceMessage): Promise<void>
}

/**
 * Runs an exchange on a stream, then closes the stream, or aborts it if `body` fails.
 *
 * @throws {ExchangeError} `ERR_IDENTITY_EXCHANGE`: the peer broke the protocol or was too slow
 */
export async function exchange<T>(
  clock: Clock,
  stream: MessageStream,
  body: (framed: FramedStream) => Promise<T>,
): Promise<T> {
  const framed = new StreamFrames(stream)
  return await withinExchangeTime(clock, stream, () => body(framed))
}

/** Runs `body`, then closes the stream. It aborts the stream if `body` fails or is too slow. */
export async function withinExchangeTime<T>(
  clock: Clock,
  stream: MessageStream,
  body: () => Promise<T>,
): Promise<T> {
  const cancel = clock.schedule(clock.now() + EXCHANGE_TIMEOUT_MS, () =>
    stream.abort(new ExchangeError('the exchange took too long')),
  )
  try {
    const result = await body()
    await stream.close()
    return result
  } catch (error) {
    const failure =
      error instanceof Error ? error : new ExchangeError('the stream ended', { cause: error })
    stream.abort(failure)
    throw failure
  } finally {
    cancel()
  }
}

class StreamFrames implements FramedStream {
  readonly #stream: MessageStream
  readonly #frames: FrameSource

  constructor(stream: MessageStream) {
    this.#stream = stream
    this.#frames = new FrameSource(stream)
  }

  async read<Kind extends ServiceMessage['kind']>(
    ...kinds: readonly Kind[]
  ): Promise<Extract<ServiceMessage, { kind: Kind }>> {
    const message = decodeServiceMessage(await this.#frames.next())
    if ((kinds as readonly string[]).includes(message.kind)) {
      return message as Extract<ServiceMessage, { kind: Kind }>
    }
    const why = message.kind === 'denied' ? `: ${message.reason}` : ''
    throw new ExchangeError(`got ${message.kind}${why} in place of ${kinds.join(' or ')}`)
  }

  async write(message: ServiceMessage): Promise<void> {
    if (this.#stream.send(addFrameHeader(encodeServiceMessage(message)))) return
    await this.#stream.onDrain()
  }
}

/** The bytes that a socket or a libp2p stream receives. */
export type Chunks = AsyncIterable<{ readonly byteLength: number; subarray(): Uint8Array }>

/** Reads the frames of one exchange, up to its limit of bytes. Reads must not overlap. */
export class FrameSource {
  readonly #reader = new FrameBuffer()
  readonly #chunks: ReturnType<Chunks[typeof Symbol.asyncIterator]>
  #bytes = 0

  constructor(chunks: Chunks) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** @throws {ExchangeError} `ERR_IDENTITY_EXCHANGE` */
  async next(): Promise<Uint8Array> {
    for (;;) {
      const frame = this.#reader.next()
      if (frame === 'malformed') throw new ExchangeError('a frame that is too long, or empty')
      if (frame !== undefined) return frame
      const { value, done } = await this.#chunks.next()
      if (done === true) throw new ExchangeError('the stream ended')
      this.#bytes += value.byteLength
      if (this.#bytes > EXCHANGE_BYTES_MAX) throw new ExchangeError('too many bytes')
      this.#reader.push(value.subarray())
    }
  }
}
