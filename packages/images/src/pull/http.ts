/**
 * HTTP requests to untrusted servers. Messages name only hosts, because a URL may hold a secret.
 */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { AbortOptions } from '@mycelium/interface'
import { connectPatiently } from '@mycelium/interface/net'
import { DOCUMENT_BYTES_MAX } from '../core/oci.ts'
import type { PullProblem } from '../errors.ts'
import type { Chunks } from '../import/file-part.ts'

/** The maximum number of redirects, as in Docker. */
export const REDIRECTS_MAX = 10
const REDIRECTS: readonly number[] = [301, 302, 303, 307, 308]
const TRANSIENT_CODES: readonly string[] = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN']

/** An internal pull error. The caller adds the name of the image. */
export class PullFailure extends Error {
  readonly problem: PullProblem
  constructor(problem: PullProblem, message: string, options?: ErrorOptions) {
    super(message, options)
    this.problem = problem
  }
}

export interface RequestLimits extends AbortOptions {
  readonly silenceMs: number
}

export interface RequestOptions extends RequestLimits {
  readonly headers?: Readonly<Record<string, string>>
  /**
   * The Authorization header. It is sent only to the original origin, never after a redirect away.
   */
  readonly authorization?: string | undefined
  /** A form to POST. It is sent only to the original origin. */
  readonly form?: URLSearchParams
}

export interface Answer {
  /** The URL that responded, after redirects. */
  readonly url: URL
  readonly status: number
  /** The caller must read it to the end or destroy it. */
  readonly response: IncomingMessage
}

/**
 * Sends a request and follows redirects.
 * @throws {PullFailure}
 */
export async function ask(first: URL, requestOptions: RequestOptions): Promise<Answer> {
  const { authorization: _authorization, form: _form, ...open } = requestOptions
  let url = first
  let isSameOrigin = true
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    isSameOrigin &&= url.origin === first.origin
    const response = await connectPatiently((socket) =>
      send(url, isSameOrigin ? requestOptions : open, socket),
    )
    const { statusCode: status = 0, headers } = response
    if (!REDIRECTS.includes(status) || headers.location === undefined)
      return { url, status, response }
    response.destroy()
    url = nextUrl(url, headers.location)
  }
  throw new PullFailure('answer', `${first.host} redirects more than ${REDIRECTS_MAX} times`)
}

/**
 * Resolves a location.
 * @throws {PullFailure} if it is invalid or less secure than `from`
 */
export function nextUrl(from: URL, location: string): URL {
  const url = URL.parse(location, from.href)
  if (url && ['https:', from.protocol].includes(url.protocol)) return url
  throw new PullFailure('answer', `${from.host} leads to an address without HTTPS`)
}

/**
 * Yields a response body.
 * @throws {PullFailure} if it is interrupted or too long
 */
export async function* bodyOf(
  { url, response }: Answer,
  bytesMax: number = DOCUMENT_BYTES_MAX,
): Chunks {
  let bytes = 0
  try {
    for await (const chunk of response as Chunks) {
      bytes += chunk.length
      if (bytes > bytesMax)
        throw new PullFailure('answer', `${url.host} sends more than ${bytesMax} bytes`)
      yield chunk
    }
  } catch (error) {
    throw failureOf(url, error as Error)
  }
}

async function send(
  url: URL,
  requestOptions: RequestOptions,
  socket: object,
): Promise<IncomingMessage> {
  const { authorization, form, signal, silenceMs } = requestOptions
  const headers = {
    'user-agent': 'mycelium',
    ...requestOptions.headers,
    ...(authorization !== undefined && { authorization }),
    ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
  }
  const options = { method: form ? 'POST' : 'GET', headers, signal, timeout: silenceMs, ...socket }
  return await new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options)
    let waiting: { destroy(error: Error): void } = request
    request.on('response', (response) => {
      waiting = response
      resolve(response)
    })
    request.on('timeout', () => {
      waiting.destroy(
        new PullFailure('passing', `${url.host} is silent for ${silenceMs / 1_000} s`),
      )
    })
    request.on('error', (error) => {
      reject(failureOf(url, error))
    })
    request.end(form?.toString())
  })
}

function failureOf({ host }: URL, cause: NodeJS.ErrnoException): PullFailure {
  if (cause instanceof PullFailure) return cause
  const { code = '', message } = cause
  if (/wrong version number|packet length too long/.test(message)) {
    return new PullFailure('plain-http', `${host} does not support HTTPS`, { cause })
  }
  if (/SELF_SIGNED|UNABLE_TO_(?:GET|VERIFY)/.test(code)) {
    const fix = 'name the file of its authority in NODE_EXTRA_CA_CERTS'
    return new PullFailure('unreached', `the certificate of ${host} is not trusted: ${fix}`, {
      cause,
    })
  }
  if (TRANSIENT_CODES.includes(code)) {
    return new PullFailure('passing', `the connection to ${host} fails: ${code}`, { cause })
  }
  const [line] = message.split('\n')
  const clock = /^CERT_(?:HAS_EXPIRED|NOT_YET)/.test(code)
    ? `, by the clock here: ${new Date().toISOString()}`
    : ''
  return new PullFailure('unreached', `${host} is unreachable: ${line || code}${clock}`, { cause })
}
