import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import type { AbortOptions } from '@mycelium/interface'
import { checkReleasedOptions, type Shape } from '@mycelium/interface/arguments'
import { connectPatiently } from '@mycelium/interface/net'
import { readWhole } from '@mycelium/interface/streams'
import { ANSWER_BYTES_MAX } from './constants.ts'
import { type KubernetesObject, pathOf } from './core/objects.ts'
import { KubernetesRefusedError, KubernetesUnreachableError, statusOf } from './errors.ts'

/**
 * The idle timeout. An API server ends a request after 60 s, and `follow` asks the same of watches.
 */
const SILENCE_MS_MAX = 70_000
const NEWLINE = 0x0a

export interface ClientInit {
  /** The API server's URL, such as `https://127.0.0.1:6443`. */
  readonly server: string
  /**
   * The CA certificate, as PEM like `cert` and `key`.
   * @default the system's CAs
   */
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** Returns a bearer token. It is called for each request. */
  readonly token?: () => string
  /**
   * The field manager, which owns the fields that `apply` sets.
   * @default 'mycelium'
   */
  readonly manager?: string
}

export interface RequestOptions extends AbortOptions {
  /** The request body, sent as JSON. */
  readonly body?: object
  /**
   * The content type of the body.
   * @default 'application/json'
   */
  readonly type?: string
}

/**
 * A client of the Kubernetes API, with paths such as `/api/v1/namespaces/default/pods/web`. Calls
 * may overlap, and none is retried. They reject with `ERR_KUBERNETES_REFUSED` or
 * `ERR_KUBERNETES_UNREACHABLE`. Responses are not validated. Disposing of it closes its
 * connections.
 */
export interface KubernetesClient extends Disposable {
  /**
   * Sends a request. A response that is not JSON, such as `/readyz` or a log, is returned as text.
   */
  request<Answer>(method: string, path: string, options?: RequestOptions): Promise<Answer>
  /** Gets an object, or undefined if it does not exist. */
  find<Answer>(path: string, options?: AbortOptions): Promise<Answer | undefined>
  /** Creates an object in a collection, unless one of that name exists. */
  create(path: string, object: object, options?: AbortOptions): Promise<void>
  /** Server-side apply: creates the object or sets the given fields, whoever owned them. */
  apply<Answer>(object: KubernetesObject, options?: AbortOptions): Promise<Answer>
  /** Updates an object with a JSON Merge Patch (RFC 7386). */
  patch<Answer>(path: string, patch: object, options?: AbortOptions): Promise<Answer>
  /** Deletes an object if it exists. `body` holds the DeleteOptions. */
  delete(path: string, options?: RequestOptions): Promise<void>
  /** Streams a response of JSON lines, such as a watch. */
  stream<Line>(path: string, options?: AbortOptions): AsyncIterable<Line>
}

const CLIENT_INIT: Shape<ClientInit> = {
  server: 'string',
  ca: 'string|bytes?',
  cert: 'string|bytes?',
  key: 'string|bytes?',
  token: 'function?',
  manager: 'string?',
}

/**
 * Creates a client.
 * @throws {TypeError} if `server` is not an HTTPS URL
 */
export function createKubernetesClient(init: ClientInit): KubernetesClient & { close(): void } {
  checkReleasedOptions('createKubernetesClient', init, CLIENT_INIT)
  if (!URL.canParse(init.server) || !init.server.startsWith('https://')) {
    throw new TypeError(`server must be like https://HOST:PORT, got ${init.server}`)
  }
  return new HttpsClient(init)
}

class HttpsClient implements KubernetesClient {
  readonly #init: ClientInit
  readonly #agent: Agent

  constructor(init: ClientInit) {
    const { ca, cert, key } = init
    this.#init = { ...init, server: init.server.replace(/\/+$/, '') }
    this.#agent = new Agent({ keepAlive: true, ca, cert, key })
  }

  async request<Answer>(method: string, path: string, options: RequestOptions = {}) {
    try {
      const answer = await this.#open(method, path, options)
      const text = await textOf(answer)
      return (answer.headers['content-type']?.includes('json') ? JSON.parse(text) : text) as Answer
    } catch (error) {
      throw failureOf(error, options)
    }
  }

  async find<Answer>(path: string, options?: AbortOptions) {
    return await this.request<Answer>('GET', path, options).catch(unless(404))
  }

  async create(path: string, body: object, options?: AbortOptions) {
    await this.request('POST', path, { ...options, body }).catch(unless(409))
  }

  async apply<Answer>(body: KubernetesObject, options?: AbortOptions) {
    const { manager: fieldManager = 'mycelium' } = this.#init
    const query = new URLSearchParams({ fieldManager, force: 'true' }).toString()
    const sent = { ...options, body, type: 'application/apply-patch+yaml' }
    return await this.request<Answer>('PATCH', `${pathOf(body)}?${query}`, sent)
  }

  async patch<Answer>(path: string, body: object, options?: AbortOptions) {
    const type = 'application/merge-patch+json'
    return await this.request<Answer>('PATCH', path, { ...options, body, type })
  }

  async delete(path: string, options?: RequestOptions) {
    await this.request('DELETE', path, options).catch(unless(404))
  }

  async *stream<Line>(path: string, options: AbortOptions = {}): AsyncIterable<Line> {
    try {
      let rest: Buffer = Buffer.alloc(0)
      for await (const part of await this.#open('GET', path, options)) {
        rest = Buffer.concat([rest, part as Buffer])
        if (rest.length > ANSWER_BYTES_MAX) throw tooLong()
        for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
          yield JSON.parse(rest.toString('utf8', 0, end)) as Line
          rest = rest.subarray(end + 1)
        }
      }
    } catch (error) {
      throw failureOf(error, options)
    }
  }

  [Symbol.dispose](): void {
    this.close()
  }

  close(): void {
    this.#agent.destroy()
  }

  async #open(method: string, path: string, options: RequestOptions): Promise<IncomingMessage> {
    const { server, token } = this.#init
    const { body, type = 'application/json', signal } = options
    signal?.throwIfAborted()
    const text = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      accept: 'application/json',
      ...(token && { authorization: `Bearer ${token()}` }),
      // Without a length, Node would send the body of a DELETE in a form that servers do not read.
      ...(body && { 'content-type': type, 'content-length': Buffer.byteLength(text) }),
    }
    const [answer] = await connectPatiently(async (socket) => {
      const sent = request(server + path, {
        method,
        headers,
        signal,
        agent: this.#agent,
        ...socket,
      })
      sent.on('error', () => {}) // after the response has begun, it carries the error
      sent.setTimeout(SILENCE_MS_MAX, () => sent.destroy(new Error('the connection timed out')))
      return (await once(sent.end(text), 'response')) as [IncomingMessage]
    })
    const { statusCode = 0 } = answer
    if (statusCode < 300) return answer
    throw new KubernetesRefusedError(statusCode, refusalIn(await textOf(answer)))
  }
}

async function textOf(answer: IncomingMessage): Promise<string> {
  return (await readWhole(answer, ANSWER_BYTES_MAX, tooLong)).toString()
}

const tooLong = (): Error => new RangeError(`its response has more than ${ANSWER_BYTES_MAX} bytes`)

/** Extracts the message of a Status object. A proxy or a starting server may send any text. */
function refusalIn(text: string): string {
  try {
    const { message } = JSON.parse(text) as { readonly message?: unknown }
    if (typeof message === 'string') return message
  } catch {
    // The body is not JSON, so use it as it is.
  }
  return text.trim().slice(0, 1_000)
}

function failureOf(error: unknown, { signal }: AbortOptions): unknown {
  if (signal?.aborted) return signal.reason
  return error instanceof KubernetesRefusedError ? error : new KubernetesUnreachableError(error)
}

function unless(status: number): (error: unknown) => undefined {
  return (error) => {
    if (statusOf(error) !== status) throw error
  }
}
