import type { Socket } from 'node:net'
import type { CallPipe, Conversation } from '@mycelium/component'
import { FramedSocket } from '@mycelium/component/conversation'

/** Carries requests in the raw frames of a conversation. Any other message ends the pipe. */
export function pipeOver(
  conversation: Pick<Conversation, 'send' | 'receive'>,
  abort: () => void,
): CallPipe {
  return {
    abort,
    send: (bytes) => conversation.send(bytes),
    async *receive() {
      for (let bytes; (bytes = await conversation.receive()) instanceof Uint8Array;) yield { bytes }
    },
  }
}

export function socketPipe(socket: Socket): CallPipe {
  return pipeOver(new FramedSocket(socket, new Uint8Array()), () => socket.destroy())
}
