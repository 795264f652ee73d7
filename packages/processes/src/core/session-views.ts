/** Builds the views in which a replica tells a client what its program has done. */
import { CHUNK_BYTES, STDIN, WINDOW_BYTES } from '../constants.ts'
import type { SessionView } from './messages.ts'
import { inputStreamOf, type ProcessState, type Session } from './process-state.ts'
import type { ProgramRun } from './program-run.ts'

export interface ViewSource {
  readonly state: ProcessState
  readonly run: ProgramRun
}

/** Returns the input of a session, or of the standard input, that the program has not read. */
export function unreadBytesOf({ state, run }: ViewSource, session?: Session): number {
  const stream = session ? inputStreamOf(session) : STDIN
  const total = stream === STDIN ? state.header.stdinBytes : session!.acceptedBytes
  return Math.max(0, total - run.streamOf(stream).readBytes)
}

/**
 * Returns at least one view, and as many as the output needs.
 * @param cursors - how far each of the session's outputs was sent. They are advanced.
 */
export function viewsOf(
  source: ViewSource & { readonly leaderTerm: number },
  session: Session,
  cursors: number[],
): SessionView[] {
  const { state, run, leaderTerm } = source
  const unreadBytes = unreadBytesOf(source, session)
  const input = inputStreamOf(session)
  const isInputClosed = run.exit !== undefined || run.streamOf(input).isClosed
  const ends = session.outputs.map((stream) => run.streamOf(stream).written.end)
  const isIdle =
    run.waitsAt(state.end) &&
    (unreadBytes === 0 || isInputClosed) &&
    session.outputs.every((stream, at) => ends[at]! - state.deliveredOf(stream) < WINDOW_BYTES)
  const views: SessionView[] = []
  for (let isLast = false; !isLast;) {
    const outputs = session.outputs.map((stream, at) => {
      const delivered = state.deliveredOf(stream)
      const cursor = cursors[at] ?? delivered
      const chunk = run.chunkOf(stream, cursor, CHUNK_BYTES)
      cursors[at] = Math.max(cursor, chunk.offset + chunk.bytes.length)
      return { ...chunk, stream, delivered }
    })
    isLast = ends.every((end, at) => cursors[at]! >= end)
    views.push({
      type: 'view',
      nonce: session.nonce,
      session: session.id,
      run: run.id,
      leaderTerm,
      accepted: session.acceptedBytes + Number(session.isEnded),
      inputLimit: session.acceptedBytes + Math.max(0, WINDOW_BYTES - unreadBytes),
      isInputClosed,
      isIdle: isIdle && isLast,
      outputs,
      exit: state.header.votes.exit,
    })
  }
  return views
}
