import { setMaxListeners } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { InstanceTable } from './core/instance-table.ts'
import type { EndpointConfig } from './endpoint-config.ts'
import { EndpointFullError, InstanceTimeoutError, NoInstanceError } from './errors.ts'
import { exchange } from './http-exchange.ts'
import { isIdempotent, rawHead } from './http-headers.ts'
import { cutOff, joinStreams } from '@mycelium/interface/streams'
import type { Client } from './kept-streams.ts'
import { type KeptBody, keepBody } from './request-body.ts'
import {
  type Dialed,
  isAnswered,
  newTries,
  type StreamDialer,
  type Tries,
} from './stream-dialer.ts'

/** The maximum size of request headers. */
export const HEAD_BYTES_MAX: number = 16 * 1024
/** The timeout for receiving request headers. */
export const HEADERS_MS = 60_000
/** The idle timeout between two requests. It is long because clients like to reuse connections. */
const KEEP_ALIVE_MS = 65_000

/** A request body has a transfer encoding that cannot be forwarded without decoding it. */
class UnknownEncodingError extends Error {}

export interface HttpServerDeps {
  readonly dialer: StreamDialer
  readonly table: InstanceTable
}

/**
 * Creates the HTTP/1.1 reverse proxy. Node's strict parser reads each request and rejects ambiguous
 * ones. A stream carries one request at a time, and only those of one client.
 */
export function createHttpServer(deps: HttpServerDeps, config: EndpointConfig): Server {
  const server = createServer({
    insecureHTTPParser: false,
    maxHeaderSize: HEAD_BYTES_MAX,
    headersTimeout: HEADERS_MS,
    requestTimeout: 0, // uploads have no time limit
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
    response.sendDate = false // pass on the instance's Date header, or none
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
    setMaxListeners(0, gone.signal) // one listener per stream
    socket.once('close', () => gone.abort(new Error('the client disconnected')))
    this.#clients.set(socket, gone.signal)
    return gone.signal
  }

  #bodyOf(request: IncomingMessage): KeptBody | Promise<KeptBody> {
    if (!isIdempotent(request.method ?? '')) return NOTHING_KEPT
    const { 'transfer-encoding': encoding, 'content-length': length = '0' } = request.headers
    if (encoding === undefined && length === '0') return NO_BODY
    return keepBody(request, this.#config.bodyBytesMax)
  }

  /** Sends a request, and retries it once if that is safe. */
  async #send(
    request: IncomingMessage,
    response: ServerResponse,
    body: KeptBody,
    client: Client,
  ): Promise<void> {
    const { dialer, table } = this.#deps
    // A request that may have side effects always gets a new stream, which cannot be stale.
    const isPlainGet = request.method === 'GET' && body === NO_BODY
    const isLast = !isPlainGet || !response.shouldKeepAlive
    const sendOver = async (dialed: Dialed): Promise<void> => {
      const { node, stream } = dialed
      const onResponse = (): void => table.succeeded(node)
      try {
        const init = { stream, client, request, response, body, isLast, onResponse }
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

  /**
   * Dials another instance for a retry. If there is none, an instance that only closed an idle
   * stream is tried again.
   */
  async #dialAgain({ node, earlierBytes }: Dialed, tries: Tries, client: Client): Promise<Dialed> {
    const { dialer } = this.#deps
    tries.failed.add(node)
    try {
      return await dialer.dial(tries, client)
    } catch (error) {
      // With the `wait` policy, `dial` has already retried every instance.
      if (earlierBytes === 0 || this.#config.policy.type === 'wait') throw error
      tries.failed.delete(node)
      return await dialer.dial({ failed: tries.failed, left: 1 }, client)
    }
  }

  /** Forwards an Upgrade or CONNECT request, and then passes bytes through unparsed. */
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
    // Reset the connection, so that the client cannot mistake the response for complete.
    // A response that is queued behind an earlier one has no socket yet.
    if (response.socket === null) response.once('socket', cutOff)
    else cutOff(response.socket)
    return
  }
  const { status, line } = explain(error)
  const [code = '', ...words] = status.split(' ')
  response.writeHead(Number(code), words.join(' '), {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(line),
    Connection: 'close', // the request body may be unread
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
