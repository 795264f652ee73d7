import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import type { AbortOptions } from '@mycelium/interface'
import { ANSWER_BYTES_MAX } from './constants.ts'
import { type KubernetesObject, pathOf } from './core/objects.ts'
import { KubernetesRefusedError, KubernetesUnreachableError, statusOf } from './errors.ts'

/** An API server ends a request after 60 s by itself, and `follow` has its watches ended so. */
const SILENCE_MS_MAX = 70_000
const NEWLINE = 0x0a

export interface ClientInit {
  /** As `https://127.0.0.1:6443`. */
  readonly server: string
  /** PEM, as the next two. @default the authorities of the system */
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** A bearer token, asked for at each request. */
  readonly token?: () => string
  /** Owns the fields that `apply` sets. @default 'mycelium' */
  readonly manager?: string
}

export interface RequestOptions extends AbortOptions {
  /** Sent as JSON. */
  readonly body?: object
  /** @default 'application/json' */
  readonly type?: string
}

/**
 * Paths are as `/api/v1/namespaces/default/pods/web`. Calls may overlap, and none is repeated. They
 * reject `ERR_KUBERNETES_REFUSED` or `ERR_KUBERNETES_UNREACHABLE`. Answers are not checked against
 * their type. Disposing of it breaks its connections.
 */
export interface KubernetesClient extends Disposable {
  /** An answer that is no JSON, as that of `/readyz` or a log, comes as text. */
  request<Answer>(method: string, path: string, options?: RequestOptions): Promise<Answer>
  /** Nothing: it is not there. */
  find<Answer>(path: string, options?: AbortOptions): Promise<Answer | undefined>
  /** In a collection, unless one of its name is there. */
  create(path: string, object: object, options?: AbortOptions): Promise<void>
  /** Server-side: makes it, or sets the fields that it names, whoever owned them. */
  apply<Answer>(object: KubernetesObject, options?: AbortOptions): Promise<Answer>
  /** By a JSON Merge Patch (RFC 7386). */
  patch<Answer>(path: string, patch: object, options?: AbortOptions): Promise<Answer>
  /** Unless it is gone. `body` holds its DeleteOptions. */
  delete(path: string, options?: RequestOptions): Promise<void>
  /** The lines of an answer as they come, each of them JSON: a watch. */
  stream<Line>(path: string, options?: AbortOptions): AsyncIterable<Line>
}

/** @throws {TypeError} `server` is no URL of HTTPS */
export function createKubernetesClient(init: ClientInit): KubernetesClient {
  if (!URL.canParse(init.server) || !init.server.startsWith('https://')) {
    throw new TypeError(`server must be as https://HOST:PORT, got ${init.server}`)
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
      const text = await readWhole(answer)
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
        rest = bounded(Buffer.concat([rest, part as Buffer]))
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
      // Without its length, Node would send the body of a DELETE as no server reads it.
      ...(body && { 'content-type': type, 'content-length': Buffer.byteLength(text) }),
    }
    const sent = request(server + path, { method, headers, signal, agent: this.#agent })
    sent.on('error', () => {}) // once it is answered, the answer has the error
    sent.setTimeout(SILENCE_MS_MAX, () => sent.destroy(new Error('it has fallen silent')))
    const [answer] = (await once(sent.end(text), 'response')) as [IncomingMessage]
    const { statusCode = 0 } = answer
    if (statusCode < 300) return answer
    throw new KubernetesRefusedError(statusCode, refusalIn(await readWhole(answer)))
  }
}

async function readWhole(answer: IncomingMessage): Promise<string> {
  const parts: Buffer[] = []
  let length = 0
  for await (const part of answer as AsyncIterable<Buffer>) {
    parts.push(part)
    length = bounded({ length: length + part.length }).length
  }
  return Buffer.concat(parts).toString()
}

function bounded<Read extends { readonly length: number }>(read: Read): Read {
  if (read.length <= ANSWER_BYTES_MAX) return read
  throw new RangeError(`its answer has more than ${ANSWER_BYTES_MAX} bytes`)
}

/** The message of a Status. A proxy or a server that starts may send any text. */
function refusalIn(text: string): string {
  try {
    const { message } = JSON.parse(text) as { readonly message?: unknown }
    if (typeof message === 'string') return message
  } catch {
    // It is taken as it is.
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
