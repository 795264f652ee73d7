/** Sends HTTP requests to the daemon over its admin socket, or to the nodes of a context. */
import { request, STATUS_CODES } from 'node:http'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'
import { readWhole } from '@mycelium/interface/streams'
import { CODE_OF_UNCODED } from '../constants.ts'
import { NoAnswerError, NotReadyError, NotRunningError, SilentError } from '../errors.ts'
import { askingForNames, publishNames } from './learned-names.ts'
import { type Failure, RemoteError } from '../commands/remote-error.ts'
import type { RemoteConnection } from './remote-connection.ts'
import { BRIDGE_PREFIX, isRemote } from './remote-target.ts'

/** The maximum size of a response. The largest is a Base64 backup of the state with its history. */
const ANSWER_BYTES_MAX = 384 * 1_048_576

/**
 * The default response timeout. It exceeds the shared state's 10 s, so that the state's own error
 * arrives first.
 */
export const SILENCE_MS_MAX = 15_000

/** The system error codes that mean that nothing listens on a socket. */
const NOBODY_CODES: readonly string[] = ['ENOENT', 'ENOTDIR', 'ECONNREFUSED']

export interface AskOptions extends AbortOptions {
  /**
   * How long the daemon may stay silent, in ms.
   * @default 15_000, or the command's own value
   */
  readonly silenceMs?: number
}

export interface HttpAnswer {
  readonly status: number
  readonly text: string
}

class AnswerTooLongError extends Error {
  override readonly name = 'AnswerTooLongError'

  constructor(bytesMax: number) {
    super(`the daemon's response has more than ${bytesMax} bytes`)
  }
}

/**
 * Sends a request to the daemon's socket. Rejects with `ERR_NODE_NOT_RUNNING` if nothing listens,
 * `ERR_NODE_SILENT` on a timeout, `ERR_NODE_NOT_READY` if access is denied, and
 * `ERR_NODE_NO_ANSWER` if the connection ends before the response.
 */
export async function ask(
  socket: string,
  what: { readonly method: 'GET' | 'POST'; readonly path: string; readonly body?: string },
  { signal, silenceMs = SILENCE_MS_MAX }: AskOptions = {},
): Promise<HttpAnswer> {
  const { method, path, body } = what
  const remote = await connectIfRemote(socket, signal)
  let learning: Promise<void> | undefined
  try {
    return await new Promise((resolve, reject) => {
      const headers = {
        'content-type': 'application/json',
        connection: 'close',
        ...remote?.headers,
      }
      // An agent would compile Node's IPv6 address pattern, which adds 5 ms to each command.
      const createConnection = (): Duplex => remote?.socket ?? connect({ path: socket })
      const asked = request(
        { createConnection, method, path, ...askingForNames(headers), ...(signal && { signal }) },
        (response) => {
          publishNames(socket, response)
          learning = remote?.learn(response)
          readWhole(
            response,
            ANSWER_BYTES_MAX,
            () => new AnswerTooLongError(ANSWER_BYTES_MAX),
          ).then(
            (bytes) => resolve({ status: response.statusCode ?? 0, text: bytes.toString() }),
            reject,
          )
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
  } finally {
    remote?.socket.destroy()
    await learning
  }
}

/** Connects to a node of a context, or returns undefined for a local socket. */
export async function connectIfRemote(
  socket: string,
  signal: AbortSignal | undefined,
): Promise<RemoteConnection | undefined> {
  if (!isRemote(socket)) return undefined
  if (socket.startsWith(BRIDGE_PREFIX)) {
    const [, name = '', local = ''] = /^[^:]*:([^:]*):(.*)$/s.exec(socket) ?? []
    const { connectBridge } = await import('./bridge-connection.ts')
    return await connectBridge({ name, local }, signal).catch((error: Error) => {
      signal?.throwIfAborted()
      throw error instanceof RemoteError ? error : unansweredBy(local, error)
    })
  }
  return await (await import('./remote-connection.ts')).connectRemote(socket, signal)
}

/** Converts a socket error into the node error that explains it. */
export function unansweredBy(socket: string, cause: NodeJS.ErrnoException): Error {
  const { code = '', message } = cause
  if (NOBODY_CODES.includes(code)) return new NotRunningError(socket, { cause })
  if (code === 'EACCES') {
    const fix = 'be root, or a member of the group mycelium'
    return new NotReadyError(`${socket} may not be opened by this user`, { fix, cause })
  }
  return new NoAnswerError(socket, message, { cause })
}

/** Runs a command in the daemon. Rejects as the command does, or as {@link ask} does. */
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

/**
 * Extracts the failure from an error response. If a request never reaches the daemon's handler,
 * Node's HTTP server sends only a status.
 */
function failureIn(text: string, status: number): Failure {
  try {
    const { error } = JSON.parse(text) as { readonly error?: Failure }
    if (error !== undefined) return error
  } catch {
    // The body is not JSON, so the status is reported below.
  }
  const [line = ''] = text.trim().split('\n')
  const why = line || (STATUS_CODES[status] ?? 'no details')
  return { code: CODE_OF_UNCODED, message: `the daemon refuses: HTTP status ${status}, ${why}` }
}
