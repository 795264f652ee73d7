/** A single request and response, each of a fixed length, on a stream of their own. */
import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import type { Clock } from '@mycelium/interface'
import { REQUEST_LIMIT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

export interface Exchange {
  readonly protocol: string
  readonly requestBytes: number
  readonly responseBytes: number
}

export interface AskInit {
  /** The protocols to offer. The first that the peer supports is used. */
  readonly exchanges: readonly Exchange[]
  readonly question: Uint8Array
  readonly timeoutMs: number
}

/**
 * Sends a request over this connection. The round-trip time excludes opening the stream.
 *
 * Rejects with the underlying error, or with a `TimeoutError` after `timeoutMs`.
 */
export async function ask(
  clock: Clock,
  connection: Connection,
  { exchanges, question, timeoutMs }: AskInit,
): Promise<{ readonly answer: Buffer; readonly roundTripMs: number }> {
  using deadline = new Deadline(clock, timeoutMs)
  const { signal } = deadline
  const protocols = exchanges.map(({ protocol }) => protocol)
  const stream = await connection.newStream(protocols, { signal, runOnLimitedConnection: true })
  try {
    const { responseBytes } = exchanges[protocols.indexOf(stream.protocol)]!
    const sentAt = clock.now()
    stream.send(question)
    const answer = await read(stream, responseBytes, signal)
    const roundTripMs = clock.now() - sentAt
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

/** Reads `length` bytes and discards any more. */
async function read(stream: Stream, length: number, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted()
  if (stream.status !== 'open') throw new Error('the stream was closed')
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  const whole = Buffer.alloc(length)
  let filled = 0
  stream.addEventListener('message', ({ data }) => {
    const bytes = data.subarray(0, Math.min(data.byteLength, length - filled))
    whole.set(bytes, filled)
    filled += bytes.length
    if (filled === length) resolve(whole)
  })
  stream.addEventListener('close', () => reject(new Error('the stream was closed')))
  signal.addEventListener('abort', () => reject(signal.reason as Error))
  return await promise
}
