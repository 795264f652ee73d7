import http from 'node:http'
import https from 'node:https'
import {
  PLACE_FILE_BYTES_MAX,
  PlaceDeniedError,
  PlaceFullError,
  PlaceUnavailableError,
} from '@mycelium/interface'
import { connectPatiently } from '@mycelium/interface/net'
import { readWhole } from '@mycelium/interface/streams'
import { CONNECTIONS_MAX, TRIES_MAX } from '../constants.ts'
import { isOwnHost } from '../own-host.ts'
import { errorClassOf, TransientError } from '../transient.ts'

/** The idle timeout, below the 5 s after which Apache and Node close a connection. */
const IDLE_MS = 4_000
/** The statuses of a server that is busy or restarts. WebDAV says 423 while it locks a file. */
const BUSY_STATUSES: ReadonlySet<number> = new Set([408, 423, 429, 500, 502, 503, 504])

export interface WebAddress {
  readonly url: string
  readonly base: string
}

export interface HttpRequest {
  readonly method: string
  /** The path relative to the base URL. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
  /** A URL of the same origin that replaces the base URL. */
  readonly base?: string
  /**
   * The size limit of the response.
   * @default PLACE_FILE_BYTES_MAX
   */
  readonly bytesMax?: number
}

export interface HttpResponse {
  readonly status: number
  readonly headers: http.IncomingHttpHeaders
  readonly body: Buffer
}

export function isSuccess({ status }: HttpResponse): boolean {
  return status === 200 || status === 201 || status === 204
}

export const isBusy = ({ status }: HttpResponse): boolean => BUSY_STATUSES.has(status)

/** Reads `Retry-After`, which has seconds or a date (RFC 9110, section 10.2.3). */
export function retryAfterMsOf({ headers }: HttpResponse): number | undefined {
  const { 'retry-after': after = '', date = '' } = headers
  const ms = /^\d+$/.test(after) ? 1_000 * Number(after) : Date.parse(after) - Date.parse(date)
  return Number.isNaN(ms) ? undefined : ms
}

/**
 * An HTTP client for one origin. It follows no redirect and uses no proxy, so credentials go
 * nowhere else.
 */
export class HttpClient {
  readonly #address: WebAddress
  readonly #protocol: typeof http | typeof https
  readonly #agent: http.Agent

  constructor(address: WebAddress) {
    this.#address = address
    this.#protocol = address.base.startsWith('https:') ? https : http
    const options = { keepAlive: true, timeout: IDLE_MS, maxSockets: CONNECTIONS_MAX }
    this.#agent = new this.#protocol.Agent(options)
  }

  async fetch(message: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const response = await this.#send(message, signal, TRIES_MAX)
    const { bytesMax = PLACE_FILE_BYTES_MAX } = message
    const tooLong = (): Error => new Error(`${message.path} has more than ${bytesMax} bytes`)
    const body = await readWhole(response, bytesMax, tooLong)
    return { status: response.statusCode ?? 0, headers: response.headers, body }
  }

  /** Returns the error for an unexpected response, without its body, which may echo the request. */
  failure(
    response: HttpResponse,
    why: string = http.STATUS_CODES[response.status] ?? 'unknown',
    isTransient: boolean = isBusy(response),
  ): Error {
    const [{ url }, { status }] = [this.#address, response]
    const words = `it responded with ${status} (${why})`
    if (status === 401 || status === 403) return new PlaceDeniedError(url, words)
    if (status === 507) return new PlaceFullError(url)
    if (isTransient)
      return Object.assign(new TransientError(url, words), {
        retryAfterMs: retryAfterMsOf(response),
      })
    const advice = status >= 300 && status < 400 ? ': use the address to which it redirects' : ''
    return new PlaceUnavailableError(url, words + advice)
  }

  isHere(): Promise<boolean> {
    return isOwnHost(new URL(this.#address.base).hostname)
  }

  close(): void {
    this.#agent.destroy()
  }

  async #send(
    message: HttpRequest,
    signal: AbortSignal,
    tries: number,
  ): Promise<http.IncomingMessage> {
    try {
      return await connectPatiently((socket) => this.#request(message, signal, socket))
    } catch (error) {
      signal.throwIfAborted()
      const { code = 'no answer' } = error as NodeJS.ErrnoException
      // Servers close idle connections, and new ones when they are busy.
      if ((code === 'ECONNRESET' || code === 'EPIPE') && tries > 1)
        return await this.#send(message, signal, tries - 1)
      // Omit the cause, because a parser error contains what the server sent.
      throw new (errorClassOf(code))(this.#address.url, explained(code))
    }
  }

  #request(
    message: HttpRequest,
    signal: AbortSignal,
    socket: object,
  ): Promise<http.IncomingMessage> {
    const { method, path, body, base = this.#address.base } = message
    const headers = { 'user-agent': 'mycelium', 'cache-control': 'no-cache', ...message.headers }
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const options = { method, headers, agent: this.#agent, ...socket }
      const request = this.#protocol.request(base + path, options)
      // The `signal` option is unsuitable: it stays with the connection, which later calls reuse.
      const abort = (): void => void request.destroy()
      signal.addEventListener('abort', abort)
      request.on('close', () => signal.removeEventListener('abort', abort))
      request.on('response', resolve).on('error', reject).end(body)
    })
  }
}

function explained(code: string): string {
  if (/SELF_SIGNED|UNABLE_TO_(?:GET|VERIFY)/.test(code)) {
    return 'its certificate is not trusted: put the path of its CA file in NODE_EXTRA_CA_CERTS'
  }
  return code === 'EPROTO' ? 'it does not support TLS' : `the connection fails (${code})`
}
