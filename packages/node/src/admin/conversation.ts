import type { Socket } from 'node:net'
import type { HandlerOptions } from '@mycelium/component'
import { FramedSocket } from '@mycelium/component/conversation'

/** Well below the silence that a caller bears. */
const PULSE_MS = 3_000
/** Until the input has come in whole. */
const INPUT_MS_MAX = 30_000

export interface Conversing {
  readonly head: Uint8Array
  runCommand(input: unknown, options: HandlerOptions): Promise<unknown>
  failureOf(error: unknown): object
}

/** Carries one command out. The caller closes: it may still be sending when the answer goes out. */
export async function serveConversation(socket: Socket, init: Conversing): Promise<void> {
  socket.write('HTTP/1.1 200 OK\r\n\r\n')
  const frames = new FramedSocket(socket, init.head)
  // Also finds a caller gone whose last bytes nobody reads.
  const pulse = setInterval(() => {
    if (socket.writableLength === 0) frames.write('pulse', {}).catch(() => {})
  }, PULSE_MS).unref()
  frames.closed.addEventListener('abort', () => clearInterval(pulse))
  const late = setTimeout(() => socket.destroy(), INPUT_MS_MAX)
  try {
    const input = await frames.receive().finally(() => clearTimeout(late))
    const result = await init.runCommand(input, { signal: frames.closed, conversation: frames })
    await frames.write('result', result ?? {})
  } catch (error) {
    await frames.write('failure', init.failureOf(error))
  }
}
