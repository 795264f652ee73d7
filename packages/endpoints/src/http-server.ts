import { setMaxListeners } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { InstanceTable } from './core/instance-table.ts'
import type { EndpointConfig } from './endpoint-config.ts'
import { EndpointFullError, InstanceTimeoutError, NoInstanceError } from './errors.ts'
import { exchange } from './http-exchange.ts'
import { isIdempotent, rawHead } from './http-headers.ts'
import { cutOff, joinStreams } from './join-streams.ts'
import type { Client } from './kept-streams.ts'
import { type KeptBody, keepBody } from './request-body.ts'
import {
  type Dialed,
  isAnswered,
  newTries,
  type StreamDialer,
  type Tries,
} from './stream-dialer.ts'

/** Bound on the head of a request. */
export const HEAD_BYTES_MAX: number = 16 * 1024
/** A client may take so long for the head of a request. */
export const HEADERS_MS = 60_000
/** A connection may be idle for so long between two requests: clients like to keep theirs. */
const KEEP_ALIVE_MS = 65_000

/** A body in an encoding that would have to be understood to be carried on. */
class UnknownEncodingError extends Error {}

export interface HttpServerDeps {
  readonly dialer: StreamDialer
  readonly table: InstanceTable
}

/**
 * HTTP/1.1 before the instances. Node's parser, which refuses what two readers could understand in
 * two ways, reads each request; a stream carries one at a time, and those of one client only.
 */
export function createHttpServer(deps: HttpServerDeps, config: EndpointConfig): Server {
  const server = createServer({
    insecureHTTPParser: false,
    maxHeaderSize: HEAD_BYTES_MAX,
    headersTimeout: HEADERS_MS,
    requestTimeout: 0, // an upload takes as long as it takes
    keepAliveTimeout: KEEP_ALIVE_MS,
    noDelay: true,
  })
  const forwarder = new HttpForwarder(deps, config)
  server.on('request', (request, response) => void forwarder.forward(request, response))
  for (const event of ['upgrade', 'connect'] as const) {
    server.on(event, (request, socket, head) => void forwarder.carryRaw(request, socket, head))
  }
  return server
}

class HttpForwarder {
  readonly #deps: HttpServerDeps
  readonly #config: EndpointConfig
  readonly #clients = new WeakMap<Duplex, Client>()

  constructor(deps: HttpServerDeps, config: EndpointConfig) {
    this.#deps = deps
    this.#config = config
  }

  async forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.sendDate = false // the instance's, or none
    const client = this.#clientOf(request.socket)
    try {
      checkEncoding(request)
      await this.#send(request, response, await this.#bodyOf(request), client)
    } catch (error) {
      answer(response, error)
    }
  }

  #clientOf(socket: Duplex): Client {
    const known = this.#clients.get(socket)
    if (known !== undefined) return known
    const gone = new AbortController()
    setMaxListeners(0, gone.signal) // one for each of its streams
    socket.once('close', () => gone.abort(new Error('the client went')))
    this.#clients.set(socket, gone.signal)
    return gone.signal
  }

  #bodyOf(request: IncomingMessage): KeptBody | Promise<KeptBody> {
    if (!isIdempotent(request.method ?? '')) return NOTHING_KEPT
    const { 'transfer-encoding': encoding, 'content-length': length = '0' } = request.headers
    if (encoding === undefined && length === '0') return NO_BODY
    return keepBody(request, this.#config.bodyBytesMax)
  }

  /** Once, and once more if that can do no harm. */
  async #send(
    request: IncomingMessage,
    response: ServerResponse,
    body: KeptBody,
    client: Client,
  ): Promise<void> {
    const { dialer, table } = this.#deps
    // What changes something is sent only where an instance has just taken a stream for it.
    const isPlainGet = request.method === 'GET' && body === NO_BODY
    const isLast = !isPlainGet || !response.shouldKeepAlive
    const sendOver = async (dialed: Dialed): Promise<void> => {
      const { node, stream } = dialed
      const onAnswer = (): void => table.succeeded(node)
      try {
        const init = { stream, client, request, response, body, isLast, onAnswer }
        dialer.release(dialed, client, await exchange(init))
      } catch (error) {
        const isStale = dialed.earlierBytes > 0 && !isAnswered(dialed)
        if (!client.aborted && !isStale) dialer.failed(node, error)
        throw error
      }
    }
    const tries = newTries()
    const first = await dialer.dial(tries, client, isPlainGet)
    try {
      await sendOver(first)
    } catch (error) {
      if (client.aborted || isAnswered(first) || !body.isWhole || --tries.left < 1) throw error
      const second = await this.#dialAgain(first, tries, client).catch((why: unknown) => {
        throw first.earlierBytes > 0 ? why : error
      })
      await sendOver(second)
    }
  }

  /** Elsewhere. An instance that has only closed a kept stream will do where no other does. */
  async #dialAgain({ node, earlierBytes }: Dialed, tries: Tries, client: Client): Promise<Dialed> {
    const { dialer } = this.#deps
    tries.failed.add(node)
    try {
      return await dialer.dial(tries, client)
    } catch (error) {
      // Whoever waits has tried all of them.
      if (earlierBytes === 0 || this.#config.policy.type === 'wait') throw error
      tries.failed.delete(node)
      return await dialer.dial({ failed: tries.failed, left: 1 }, client)
    }
  }

  /** After an upgrade, and through a tunnel, bytes flow whose meaning is not ours. */
  async carryRaw(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const { dialer, table } = this.#deps
    socket.on('error', () => {}) // `close` follows
    try {
      const { node, stream } = await dialer.dial(newTries(), this.#clientOf(socket))
      table.succeeded(node)
      const { method = '', url = '', httpVersion, rawHeaders } = request
      stream.write(rawHead(`${method} ${url} HTTP/${httpVersion}`, rawHeaders))
      if (head.byteLength > 0) stream.write(head)
      joinStreams(socket, stream)
    } catch (error) {
      const { status, line } = explain(error)
      const headers = ['Content-Length', String(Buffer.byteLength(line)), 'Connection', 'close']
      socket.end(Buffer.concat([rawHead(`HTTP/1.1 ${status}`, headers), Buffer.from(line)]))
    }
  }
}

const NOTHING_KEPT: KeptBody = { chunks: [], isWhole: false }
const NO_BODY: KeptBody = { chunks: [], isWhole: true }

function checkEncoding({ headers }: IncomingMessage): void {
  const encoding = headers['transfer-encoding']
  if (encoding !== undefined && encoding.toLowerCase() !== 'chunked') {
    throw new UnknownEncodingError(`transfer encoding ${encoding} is not supported`)
  }
}

function answer(response: ServerResponse, error: unknown): void {
  if (response.destroyed) return
  if (response.headersSent) {
    // The client must not take what it has for the whole.
    if (response.socket === null)
      response.once('socket', cutOff) // behind an earlier answer
    else cutOff(response.socket)
    return
  }
  const { status, line } = explain(error)
  const [code = '', ...words] = status.split(' ')
  response.writeHead(Number(code), words.join(' '), {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(line),
    Connection: 'close', // the body of the request may not be read
  })
  response.end(line)
}

function explain(error: unknown): { readonly status: string; readonly line: string } {
  const line = `mycelium endpoint: ${(error as Error).message.replaceAll(/\s+/g, ' ')}\n`
  if (error instanceof UnknownEncodingError) return { status: '501 Not Implemented', line }
  if (error instanceof InstanceTimeoutError) return { status: '504 Gateway Timeout', line }
  const isUnavailable = error instanceof NoInstanceError || error instanceof EndpointFullError
  return { status: isUnavailable ? '503 Service Unavailable' : '502 Bad Gateway', line }
}
