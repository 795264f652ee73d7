/** The server side of "gRPC over HTTP2". */
import {
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Duplex } from 'node:stream'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { GrpcError, malformed, STATUSES } from './errors.ts'
import { createMessageSplitter, frameOf } from './frames.ts'
import type { Method, Methods } from './method.ts'
import { PlainCall, StreamCall } from './stream-call.ts'

export interface ServeInit {
  /**
   * The maximum size of a request message.
   * @default 4 MiB, as in other gRPC servers
   */
  readonly requestBytesMax?: number
}

export const REQUEST_BYTES_MAX: number = 4 * 2 ** 20
/** The maximum number of concurrent calls per connection. Clients queue further calls. */
const CALLS_MAX = 4_096
/**
 * The burst and rate of cancellations allowed per connection. Beyond them nghttp2 closes the
 * connection with all its streams. Its defaults (1,000 and 33 per second) are too low for a client
 * that cancels all its open calls.
 */
const RESETS_BURST = 16 * CALLS_MAX
const RESETS_PER_SECOND = CALLS_MAX
/** The flow-control window of calls and connections. The default 64 KiB costs many round trips. */
const WINDOW_BYTES = 2 ** 20
/** The limit on buffered responses per connection, in MB. Above it, new calls are refused. */
const WAITING_MEGABYTES_MAX = 256
/** The longest error message. Clients allow 8 KiB of headers; a character takes up to 9 bytes. */
const ERROR_CHARACTERS_MAX = 800

const HEADERS = { ':status': 200, 'content-type': 'application/grpc' } as const
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false } as const
const OK = { 'grpc-status': '0' } as const

/** Serves the calls of one connection until it ends. Destroying the socket aborts them all. */
export function serveGrpc(socket: Duplex, methods: Methods, init: ServeInit = {}): void {
  checkType('socket', socket, ['on'])
  checkType('methods', methods, 'object')
  checkReleasedOptions('serveGrpc', init, { requestBytesMax: 'number?' })
  const { requestBytesMax = REQUEST_BYTES_MAX } = init
  const session = performServerHandshake(socket, {
    maxSessionMemory: WAITING_MEGABYTES_MAX,
    streamResetBurst: RESETS_BURST,
    streamResetRate: RESETS_PER_SECOND,
    settings: { maxConcurrentStreams: CALLS_MAX, initialWindowSize: WINDOW_BYTES },
  })
  session.on('error', ignore)
  session.on('connect', () => {
    if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES)
  })
  session.on('stream', (stream, headers) => {
    stream.on('error', ignore)
    const path = headers[':path'] ?? ''
    const method = Object.hasOwn(methods, path) ? methods[path] : undefined
    if (method === undefined) {
      return refuse(stream, new GrpcError('UNIMPLEMENTED', `${path} is not served here`))
    }
    const incoming = { stream, headers, split: createMessageSplitter(requestBytesMax) }
    if (method.type === 'unary') serveUnary(method, incoming)
    else void serveStreaming(method, incoming)
  })
}

/** Ignores an error event: Node closes the broken session or stream, which aborts its calls. */
function ignore(): void {}

interface Incoming {
  readonly stream: ServerHttp2Stream
  readonly headers: IncomingHttpHeaders
  readonly split: (chunk: Buffer) => Buffer[]
}

function serveUnary(method: Method & { type: 'unary' }, incoming: Incoming): void {
  const { stream, headers, split } = incoming
  let isTaken = false
  const answer = async (request: Buffer): Promise<void> => {
    const call = new PlainCall(headers, stream)
    const frame = frameOf(
      method.response,
      await method.answer(method.request.decode(request), call),
    )
    if (stream.destroyed || stream.closed) return
    stream.respond(HEADERS, WITH_TRAILERS)
    stream.on('wantTrailers', () => stream.sendTrailers(OK))
    stream.end(frame)
  }
  stream.on('data', (chunk: Buffer) => {
    if (isTaken) return
    try {
      const [request] = split(chunk)
      if (request === undefined) return
      answer(request).catch((error: unknown) => refuse(stream, error))
    } catch (error) {
      refuse(stream, error)
    }
    isTaken = true
  })
  stream.on('end', () => {
    if (!isTaken) refuse(stream, malformed('it is truncated'))
  })
}

async function serveStreaming(
  method: Method & { type: 'streaming' },
  { stream, headers, split }: Incoming,
): Promise<void> {
  async function* requests(): AsyncGenerator<unknown, void> {
    for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
      for (const request of split(chunk as Buffer)) yield method.request.decode(request)
    }
  }
  const encode = (response: unknown): Buffer => frameOf(method.response, response)
  let trailers: OutgoingHttpHeaders = OK
  try {
    stream.respond(HEADERS, WITH_TRAILERS)
    await method.run(new StreamCall({ headers, requests: requests(), out: stream, encode }))
  } catch (error) {
    trailers = trailersOf(error)
  }
  stream.on('wantTrailers', () => stream.sendTrailers(trailers))
  stream.end()
}

function refuse(stream: ServerHttp2Stream, error: unknown): void {
  if (stream.destroyed || stream.closed) return
  stream.respond({ ...HEADERS, ...trailersOf(error) }, { endStream: true })
  stream.resume()
}

function trailersOf(error: unknown): OutgoingHttpHeaders {
  const { status, message } = GrpcError.of(error)
  const text = message.slice(0, ERROR_CHARACTERS_MAX).toWellFormed()
  return { 'grpc-status': STATUSES.indexOf(status), 'grpc-message': encodeURI(text) }
}
