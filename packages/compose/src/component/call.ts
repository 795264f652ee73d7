/** The daemon's side of streaming commands. */
import type { ActorOptions, Conversation } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { Progress } from '../core/progress.ts'
import type { OpenContent } from '../core/model/project-source.ts'
import { WaitNotice } from '../wait-notice.ts'
import type { DaemonMessage } from './messages.ts'

/** The maximum number of progress lines queued for a slow caller. Later lines are dropped. */
const UNREAD_LINES_MAX = 4_096

/** The name under which a command reports that it waits to read or change records. */
export const SHARED_STATE = 'the shared state'

/** A running command and its connection to the caller. */
export interface Call extends ActorOptions {
  readonly signal: AbortSignal
  /** True in a step of a guarded change, which itself takes the snapshot, judges and reports. */
  readonly isGuarded?: boolean
  readonly onProgress: (line: string) => void
  /** Names what the next step waits for, as in {@link WaitNotice.waitFor}. */
  readonly waitFor: (what: string | undefined) => void
  readonly send: (message: DaemonMessage | Uint8Array) => Promise<void>
  readonly receive: () => Promise<unknown>
}

/** Wraps a conversation in a {@link Call}. */
export function callOf(
  conversation: Pick<Conversation, 'send' | 'receive'>,
  signal: AbortSignal,
  clock: Clock,
): Call & Disposable {
  const send: Call['send'] = (message) => conversation.send(message)
  let unread = 0
  const notice = new WaitNotice(clock, (line) => {
    if (unread >= UNREAD_LINES_MAX) return
    unread++
    // The abort signal already reports a caller that has disconnected.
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

/** Returns a {@link Call} for work that no conversation carries. */
export function localCall(
  signal: AbortSignal,
  clock: Clock,
  onProgress?: (line: string) => void,
): Call & Disposable {
  const send = async (message: object): Promise<void> => {
    if ('line' in message) onProgress?.(String(message.line))
  }
  return callOf({ send, receive: async () => undefined }, signal, clock)
}

/** Returns the same call, whose progress lines are also recorded in `progress`. */
export function notingProgress(call: Call, progress: Progress): Call {
  const onProgress = (line: string): void => {
    progress.note(line)
    call.onProgress(line)
  }
  return { ...call, onProgress }
}

/** Returns a function that streams project files from the caller, chunk by chunk. */
export function contentsOf({ send, receive }: Pick<Call, 'send' | 'receive'>): OpenContent {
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
