/**
 * Streamed commands, which exchange messages while they run. After a `CONNECT` request, both sides
 * send frames: one byte for the kind, four for the length (big-endian), then the content.
 */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { type AskOptions, connectIfRemote, SILENCE_MS_MAX, unansweredBy } from './client/ask.ts'
import { askingForNames, publishNames } from './client/learned-names.ts'
import type { RemoteConnection } from './client/remote-connection.ts'
import { type Failure, RemoteError } from './client/remote-error.ts'
import type { Conversation } from './command-spec.ts'
import { SilentError, UsageError } from './errors.ts'

/** The maximum size of a frame. An input may list 100,000 files. */
export const FRAME_BYTES_MAX: number = 32 * 1_048_576
const HEAD_BYTES = 5
/**
 * The frame kinds, by wire number. All but `bytes` hold JSON. A `pulse` is the daemon's heartbeat.
 */
const KINDS = ['message', 'bytes', 'pulse', 'result', 'failure'] as const
type Kind = (typeof KINDS)[number]

/** One end of a streamed command's connection. */
export class FramedSocket implements Conversation {
  readonly #socket: Socket
  readonly #closed = new AbortController()
  readonly closed: AbortSignal = this.#closed.signal
  #wake = (): void => {}

  /** @param head - the bytes that arrived after the HTTP headers */
  constructor(socket: Socket, head: Uint8Array) {
    this.#socket = socket
    socket.unshift(head)
    socket.on('error', () => {}) // a 'close' event follows
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      this.#closed.abort(new Error('the connection has ended'))
      this.#wake()
    })
    socket.on('readable', () => {
      if (socket.readableLength === 0) socket.read() // detects the end while nobody is reading
      this.#wake()
    })
  }

  async send(message: object): Promise<void> {
    await this.write(message instanceof Uint8Array ? 'bytes' : 'message', message)
  }

  async receive(): Promise<unknown> {
    return (await this.read()).content
  }

  async write(kind: Kind, content: unknown): Promise<void> {
    const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content))
    checkLength(bytes.byteLength)
    const head = Buffer.alloc(HEAD_BYTES, KINDS.indexOf(kind))
    head.writeUInt32BE(bytes.byteLength, 1)
    await new Promise<void>((resolve, reject) => {
      this.#socket.write(Buffer.concat([head, bytes]), (error) =>
        error ? reject(error) : resolve(),
      )
    })
  }

  async read(): Promise<{ readonly kind: Kind; readonly content: unknown }> {
    const head = await this.#take(HEAD_BYTES)
    const kind = KINDS[head.readUInt8(0)]
    if (kind === undefined) throw new UsageError('a frame has an unknown kind')
    const bytes = await this.#take(checkLength(head.readUInt32BE(1)))
    try {
      return { kind, content: kind === 'bytes' ? bytes : JSON.parse(bytes.toString()) }
    } catch {
      // The parser's message quotes the text, which may be secret.
      throw new UsageError('a message must be JSON')
    }
  }

  async #take(count: number): Promise<Buffer> {
    const parts: Buffer[] = []
    for (let lacking = count; lacking > 0;) {
      this.closed.throwIfAborted()
      const part = this.#socket.read(
        Math.min(lacking, this.#socket.readableLength || 1),
      ) as Buffer | null
      if (part === null) await new Promise<void>((resolve) => (this.#wake = resolve))
      else parts.push(part)
      lacking -= part?.byteLength ?? 0
    }
    return Buffer.concat(parts)
  }
}

function checkLength(bytes: number): number {
  if (bytes <= FRAME_BYTES_MAX) return bytes
  throw new UsageError(`a message must have at most ${FRAME_BYTES_MAX} bytes, got ${bytes}`)
}

export interface ConverseOptions extends AskOptions {
  /** Handles one message; the next waits until it is done. An error from it ends the command. */
  readonly onMessage: (message: unknown, caller: Caller) => Promise<void> | void
}

/** The caller's side of a streamed command. */
export interface Caller extends Pick<Conversation, 'send'> {
  /** Runs work in the background while more messages arrive. If it fails, the command ends. */
  beside(work: Promise<void>): void
}

/** Runs an `isStreamed` command in the daemon. Rejects as `askCommand` does. */
export async function converse(
  path: string,
  command: { readonly name: string; readonly input: object },
  { signal, onMessage, silenceMs = SILENCE_MS_MAX }: ConverseOptions,
): Promise<unknown> {
  const failed = new AbortController()
  const ended = AbortSignal.any([failed.signal, ...(signal ? [signal] : [])])
  ended.throwIfAborted()
  const remote = await connectIfRemote(path, ended)
  const socket = remote ? addAbortSignal(ended, remote.socket) : connect({ path, signal: ended })
  const heard = async <Answer>(answer: Promise<Answer>): Promise<Answer> => {
    const silent = (): void => failed.abort(new SilentError(path, Math.ceil(silenceMs / 1_000)))
    const timer = setTimeout(silent, silenceMs)
    try {
      return await answer
    } catch (error) {
      ended.throwIfAborted()
      throw unansweredBy(path, error as Error)
    } finally {
      clearTimeout(timer)
    }
  }
  try {
    const frames = await heard(open(socket, path, command.name, remote))
    const caller: Caller = {
      send: (message) => frames.send(message),
      beside: (work) =>
        void work.catch((error: unknown) => socket.destroyed || failed.abort(error)),
    }
    caller.beside(frames.send(command.input))
    for (;;) {
      const { kind, content } = await heard(frames.read())
      if (kind === 'result') return content
      if (kind === 'failure') {
        const { error, status } = content as { error: Failure; status: number }
        throw new RemoteError(error, status)
      }
      if (kind !== 'pulse') await onMessage(content, caller)
    }
  } finally {
    socket.destroy()
  }
}

async function open(
  socket: Socket,
  socketPath: string,
  name: string,
  remote: RemoteConnection | undefined,
): Promise<FramedSocket> {
  const path = `/v1/commands/${name}`
  const asked = request({
    createConnection: () => socket,
    method: 'CONNECT',
    path,
    ...askingForNames(remote?.headers),
  })
  const [response, , head] = (await once(asked.end(), 'connect')) as [
    IncomingMessage,
    Socket,
    Buffer,
  ]
  publishNames(socketPath, response)
  const frames = new FramedSocket(socket, head)
  await remote?.learn(response)
  return frames
}
