/**
 * Streamed commands, which exchange messages while they run. After a `CONNECT` request, both sides
 * send frames: one byte for the kind, four for the length (big-endian), then the content.
 */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { addAbortSignal, type Duplex } from 'node:stream'
import { type AskOptions, connectIfRemote, SILENCE_MS_MAX, unansweredBy } from './client/ask.ts'
import { askingForNames, publishNames } from './client/learned-names.ts'
import type { RemoteConnection } from './client/remote-connection.ts'
import { type Failure, RemoteError } from './commands/remote-error.ts'
import type { Conversation } from './commands/command-spec.ts'
import { SilentError } from './errors.ts'
import { FramedSocket } from './commands/framed-socket.ts'

export { FRAME_BYTES_MAX, FramedSocket } from './commands/framed-socket.ts'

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
  socket: Duplex,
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
