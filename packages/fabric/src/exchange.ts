/** A request and its response, each of a fixed length, on a stream of their own. */
import type { Connection, Stream, StreamHandler, StreamMessageEvent } from '@libp2p/interface'
import type { Clock } from '@mycelium/interface'
import { REQUEST_LIMIT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

export interface Exchange {
  readonly protocol: string
  readonly requestBytes: number
  readonly responseBytes: number
  /** True if the stream stays open for further requests, one at a time. */
  readonly isRepeated?: boolean
}

export interface AskInit {
  /** The protocols to offer. The first that the peer supports is used. */
  readonly exchanges: readonly Exchange[]
  readonly question: Uint8Array
  readonly timeoutMs: number
  /** The stream of an earlier request. It is used again if it is still open. */
  readonly stream?: Stream | undefined
}

export interface Answer {
  readonly answer: Buffer
  /** The round-trip time, which excludes opening the stream. */
  readonly roundTripMs: number
  /** The stream, if it stays open. */
  readonly stream?: Stream
}

/**
 * Sends a request over this connection.
 *
 * Rejects with the underlying error, or with a `TimeoutError` after `timeoutMs`.
 */
export async function ask(clock: Clock, connection: Connection, init: AskInit): Promise<Answer> {
  const { exchanges, question, timeoutMs } = init
  using deadline = new Deadline(clock, timeoutMs)
  const { signal } = deadline
  const protocols = exchanges.map(({ protocol }) => protocol)
  const stream =
    init.stream?.status === 'open'
      ? init.stream
      : await connection.newStream(protocols, { signal, runOnLimitedConnection: true })
  try {
    const { responseBytes, isRepeated } = exchanges[protocols.indexOf(stream.protocol)]!
    const sentAt = clock.now()
    stream.send(question)
    const answer = await read(stream, responseBytes, signal)
    const roundTripMs = clock.now() - sentAt
    if (isRepeated === true) return { answer, roundTripMs, stream }
    // The peer closes its half too, which frees the stream.
    await stream.close({ signal })
    return { answer, roundTripMs }
  } catch (error) {
    stream.abort(error instanceof Error ? error : new Error('no answer', { cause: error }))
    throw error
  }
}

/** Creates the server side of {@link ask}. If it rejects, libp2p resets the stream. */
export function answering(
  clock: Clock,
  { requestBytes }: Exchange,
  answerTo: (question: Buffer, connection: Connection) => Uint8Array | Promise<Uint8Array>,
): StreamHandler {
  return async (stream, connection) => {
    using deadline = new Deadline(clock, REQUEST_LIMIT_MS)
    const { signal } = deadline
    stream.send(await answerTo(await read(stream, requestBytes, signal), connection))
    await stream.close({ signal })
  }
}

/** Like {@link answering}, but answers until the peer closes the stream. */
export function answeringRepeatedly(
  { requestBytes }: Exchange,
  answerTo: (question: Buffer, connection: Connection) => Uint8Array,
): StreamHandler {
  return (stream, connection) => {
    let question = Buffer.alloc(0)
    const reset = (cause: unknown): void => stream.abort(new Error('no answer', { cause }))
    stream.addEventListener('message', ({ data }) => {
      question = Buffer.concat([question, data.subarray()])
      if (question.length < requestBytes) return
      // Responses would pile up in memory if the peer sent requests without reading.
      if (question.length > requestBytes || stream.writableNeedsDrain) return reset('too many')
      try {
        stream.send(answerTo(question, connection))
      } catch (error) {
        reset(error)
      }
      question = Buffer.alloc(0)
    })
    stream.addEventListener('remoteCloseWrite', () => void stream.close().catch(reset))
  }
}

/** Reads `length` bytes and discards any more that arrive with them. */
async function read(stream: Stream, length: number, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted()
  if (stream.status !== 'open') throw new Error('the stream was closed')
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  const whole = Buffer.alloc(length)
  let filled = 0
  const onMessage = ({ data }: StreamMessageEvent): void => {
    const bytes = data.subarray(0, Math.min(data.byteLength, length - filled))
    whole.set(bytes, filled)
    filled += bytes.length
    if (filled === length) resolve(whole)
  }
  const onClose = (): void => reject(new Error('the stream was closed'))
  stream.addEventListener('message', onMessage)
  stream.addEventListener('close', onClose)
  signal.addEventListener('abort', () => reject(signal.reason as Error))
  try {
    return await promise
  } finally {
    stream.removeEventListener('message', onMessage)
    stream.removeEventListener('close', onClose)
  }
}
