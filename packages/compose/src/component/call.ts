/** The daemon's side of commands that stream. */
import type { Conversation } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { OpenContent } from '../core/project-source.ts'
import { WaitNotice } from '../wait-notice.ts'
import type { DaemonMessage } from './messages.ts'

/** Lines of progress that wait for a caller who does not read; later ones are dropped. */
const UNREAD_LINES_MAX = 4_096

/** What a command waits for while it reads or changes records. */
export const SHARED_STATE = 'the shared state'

/** One command, while it runs. */
export interface Call {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
  /** Names the step that begins, as in {@link WaitNotice.waitFor}. */
  readonly waitFor: (what: string | undefined) => void
  readonly send: (message: DaemonMessage | Uint8Array) => Promise<void>
  readonly receive: () => Promise<unknown>
}

export function callOf(
  conversation: Conversation,
  signal: AbortSignal,
  clock: Clock,
): Call & Disposable {
  const send: Call['send'] = (message) => conversation.send(message)
  let unread = 0
  const notice = new WaitNotice(clock, (line) => {
    if (unread >= UNREAD_LINES_MAX) return
    unread++
    // If the caller has gone, the signal says so.
    send({ type: 'progress', line }).then(
      () => unread--,
      () => {},
    )
  })
  return {
    signal,
    onProgress: (line) => notice.say(line),
    waitFor: (what) => notice.waitFor(what),
    send,
    receive: () => conversation.receive(),
    [Symbol.dispose]: () => notice[Symbol.dispose](),
  }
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
