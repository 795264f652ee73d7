/** Serves streamed commands: framed, two-way exchanges over an HTTP CONNECT request. */
import type { Socket } from 'node:net'
import type { HandlerOptions } from '../commands/command-spec.ts'
import { FramedSocket } from '../commands/framed-socket.ts'

/** The heartbeat interval. It is well below the client's idle timeout. */
const HEARTBEAT_MS = 3_000
/** The time limit for receiving the command's input. */
const INPUT_MS_MAX = 30_000

export interface ConversationInit {
  readonly head: Uint8Array
  /** The headers of the response that opens the stream. */
  readonly headers: Readonly<Record<string, string>>
  /** How long the client may keep the connection after the command. @default without a limit */
  readonly lingerMs?: number
  /** Returns the function that runs the command, or throws to refuse it before its input. */
  begin(): (input: unknown, options: HandlerOptions) => Promise<unknown>
  failureOf(error: unknown): object
}

/**
 * Executes one streamed command. The client closes the socket, because it may still be sending when
 * the response goes out.
 */
export async function serveConversation(socket: Socket, init: ConversationInit): Promise<void> {
  const headers = Object.entries(init.headers).map(([name, value]) => `${name}: ${value}\r\n`)
  socket.write(`HTTP/1.1 200 OK\r\n${headers.join('')}\r\n`)
  const frames = new FramedSocket(socket, init.head)
  // The heartbeat also detects a client that has disconnected while its last bytes are unread.
  const pulse = setInterval(() => {
    if (socket.writableLength === 0) frames.write('pulse', {}).catch(() => {})
  }, HEARTBEAT_MS).unref()
  frames.closed.addEventListener('abort', () => clearInterval(pulse))
  const run = async (): Promise<unknown> => {
    const runCommand = init.begin()
    const late = setTimeout(() => socket.destroy(), INPUT_MS_MAX)
    const input = await frames.receive().finally(() => clearTimeout(late))
    return await runCommand(input, { signal: frames.closed, conversation: frames })
  }
  const linger = (): void => {
    if (init.lingerMs === undefined) return
    setTimeout(() => socket.destroy(), init.lingerMs).unref()
    // Unread input would hide that the client has closed the connection, which counts as open.
    const discard = (): void => {
      while (socket.read() !== null);
    }
    socket.on('readable', discard)
    discard()
  }
  try {
    await frames.write('result', (await run().finally(linger)) ?? {})
  } catch (error) {
    await frames.write('failure', init.failureOf(error))
  }
}
