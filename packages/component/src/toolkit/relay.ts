/** Carries a connection over a streamed command. */
import { addAbortSignal, type Duplex } from 'node:stream'
import type { Conversation } from '../commands/command-spec.ts'

export interface RelayInit {
  readonly signal: AbortSignal
  /** Returns what is passed on of the caller's bytes, or throws to end the connection. */
  readonly inspect?: (bytes: Uint8Array) => Iterable<Uint8Array>
}

/**
 * Sends the message `{ type: 'connected' }`, and then passes bytes both ways until the server ends
 * its side. Any other message of the caller ends the caller's side. It always closes `server`.
 */
export async function relay(
  conversation: Conversation,
  server: Duplex,
  { signal, inspect = (bytes) => [bytes] }: RelayInit,
): Promise<void> {
  const upload = async (): Promise<void> => {
    while (!server.destroyed) {
      const message = await conversation.receive()
      if (!(message instanceof Uint8Array)) return void server.end()
      for (const bytes of inspect(message)) await new Promise((done) => server.write(bytes, done))
    }
  }
  addAbortSignal(signal, server).on('error', () => {}) // reading reports it
  try {
    await conversation.send({ type: 'connected' })
    upload().catch((error: unknown) => server.destroy(error as Error))
    for await (const bytes of server as AsyncIterable<Uint8Array>) await conversation.send(bytes)
  } finally {
    server.destroy()
  }
}
