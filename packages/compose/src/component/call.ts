/** The daemon's side of commands that stream. */
import type { Conversation } from '@mycelium/component'
import { Serial } from '@mycelium/interface/serial'
import type { OpenContent } from '../core/project-source.ts'
import type { DaemonMessage } from './messages.ts'

/** Lines of progress that wait for a caller who does not read; later ones are dropped. */
const UNREAD_LINES_MAX = 4_096

/** One command, while it runs. */
export interface Call {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
  readonly send: (message: DaemonMessage | Uint8Array) => Promise<void>
  readonly receive: () => Promise<unknown>
}

export function callOf(conversation: Conversation, signal: AbortSignal): Call {
  const send: Call['send'] = (message) => conversation.send(message)
  let unread = 0
  const onProgress = (line: string): void => {
    if (unread >= UNREAD_LINES_MAX) return
    unread++
    // If the caller has gone, the signal says so.
    send({ type: 'progress', line }).then(
      () => unread--,
      () => {},
    )
  }
  return { signal, onProgress, send, receive: () => conversation.receive() }
}

/** The files of a project, piece by piece from the caller. */
export function contentsOf({ send, receive }: Call): OpenContent {
  const questions = new Serial()
  let readings = 0
  return async function* ({ sha256, size }) {
    const id = readings++
    const next = async (): Promise<unknown> => {
      await send({ type: 'read', id, content: { sha256, size } })
      return await receive()
    }
    try {
      for (;;) {
        const answer = await questions.run(next)
        if (!(answer instanceof Uint8Array)) return
        yield answer
      }
    } finally {
      await send({ type: 'close', id })
    }
  }
}
