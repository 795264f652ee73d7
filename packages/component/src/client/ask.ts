import { request, STATUS_CODES } from 'node:http'
import { connect, type Socket } from 'node:net'
import type { AbortOptions } from '@mycelium/interface'
import { CODE_OF_UNCODED } from '../constants.ts'
import { NoAnswerError, NotReadyError, NotRunningError, SilentError } from '../errors.ts'
import { type Failure, RemoteError } from './remote-error.ts'

/** Of an answer: a backup of the whole state and its past in Base64, at most. */
const ANSWER_BYTES_MAX = 384 * 1_048_576

/** Longer than the 10 s that the state takes for a request, so that its own words come first. */
export const SILENCE_MS_MAX = 15_000

/** Of the system, when nobody listens on a socket. */
const NOBODY_CODES: readonly string[] = ['ENOENT', 'ENOTDIR', 'ECONNREFUSED']

export interface AskOptions extends AbortOptions {
  /** How long the daemon may say nothing, in ms. @default 15_000, or as a command needs */
  readonly silenceMs?: number
}

export interface HttpAnswer {
  readonly status: number
  readonly text: string
}

class AnswerTooLongError extends Error {
  override readonly name = 'AnswerTooLongError'

  constructor(bytesMax: number) {
    super(`the answer of the daemon has more than ${bytesMax} bytes`)
  }
}

/**
 * Asks the daemon behind a socket. Rejects `ERR_NODE_NOT_RUNNING` if nobody listens there,
 * `ERR_NODE_SILENT` if who does says nothing for too long, `ERR_NODE_NOT_READY` if it may not be
 * asked, `ERR_NODE_NO_ANSWER` if it goes before it answers.
 */
export async function ask(
  socket: string,
  what: { readonly method: 'GET' | 'POST'; readonly path: string; readonly body?: string },
  { signal, silenceMs = SILENCE_MS_MAX }: AskOptions = {},
): Promise<HttpAnswer> {
  const { method, path, body } = what
  try {
    return await new Promise((resolve, reject) => {
      const headers = { 'content-type': 'application/json', connection: 'close' }
      // An agent would compile Node's pattern of IPv6 addresses: 5 ms of each command.
      const createConnection = (): Socket => connect({ path: socket })
      const asked = request(
        { createConnection, method, path, headers, ...(signal && { signal }) },
        (response) => {
          const chunks: Buffer[] = []
          let bytes = 0
          response.on('data', (chunk: Buffer) => {
            bytes += chunk.byteLength
            if (bytes <= ANSWER_BYTES_MAX) chunks.push(chunk)
            else response.destroy(new AnswerTooLongError(ANSWER_BYTES_MAX))
          })
          response.on('error', reject)
          response.on('end', () => {
            const text = Buffer.concat(chunks).toString('utf8')
            resolve({ status: response.statusCode ?? 0, text })
          })
        },
      )
      asked.on('error', reject)
      asked.setTimeout(silenceMs, () => {
        asked.destroy(new SilentError(socket, Math.ceil(silenceMs / 1_000)))
      })
      asked.end(body)
    })
  } catch (error) {
    signal?.throwIfAborted()
    if (error instanceof AnswerTooLongError || error instanceof SilentError) throw error
    throw unansweredBy(socket, error as NodeJS.ErrnoException)
  }
}

export function unansweredBy(socket: string, cause: NodeJS.ErrnoException): Error {
  const { code = '', message } = cause
  if (NOBODY_CODES.includes(code)) return new NotRunningError(socket, { cause })
  if (code === 'EACCES') {
    const fix = 'be root, or a member of the group mycelium'
    return new NotReadyError(`${socket} may not be opened by this user`, { fix, cause })
  }
  return new NoAnswerError(socket, message, { cause })
}

/** Has the daemon carry out a command. Rejects as that does, or as {@link ask}. */
export async function askCommand(
  socket: string,
  name: string,
  input: unknown,
  options: AskOptions = {},
): Promise<unknown> {
  const path = `/v1/commands/${name}`
  const { status, text } = await ask(
    socket,
    { method: 'POST', path, body: JSON.stringify(input) },
    options,
  )
  if (status !== 200) throw new RemoteError(failureIn(text, status), status)
  return JSON.parse(text)
}

/** Node's own server says nothing but a status where a request does not even reach the daemon. */
function failureIn(text: string, status: number): Failure {
  try {
    const { error } = JSON.parse(text) as { readonly error?: Failure }
    if (error !== undefined) return error
  } catch {
    // It is said below.
  }
  const [line = ''] = text.trim().split('\n')
  const why = line || (STATUS_CODES[status] ?? 'without a word')
  return { code: CODE_OF_UNCODED, message: `the daemon refuses: HTTP status ${status}, ${why}` }
}
