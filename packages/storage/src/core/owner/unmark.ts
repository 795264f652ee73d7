/** Decides when the replicas' dirty marks can be cleared. */
import type { OwnerState } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { copyOn } from '../record.ts'
import { askAll, type Session } from './session.ts'

/**
 * Periodically clears the marks of idle regions. Busy regions keep theirs, because each new mark
 * costs a disk write.
 */
export function* unmarkQuiet(state: OwnerState): Procedure {
  for (let clean = 0; ;) {
    yield () => state.touched.size > 0 || clean !== state.lastSession
    const [round, sessions] = [++state.round, state.lastSession]
    yield* state.pause(state.config.slowMs)
    if (yield* unmark(state, round)) clean = sessions
  }
}

/**
 * Unmarks the regions last written before a flush round, if every recorded replica has completed
 * that round.
 */
export function* unmark(state: OwnerState, round: number): Procedure<boolean> {
  yield () => state.sessions('current').every((session) => session.round >= round)
  const sessions = state.sessions('current')
  if (sessions.length < state.peers.size) return false
  const isNamed = ({ node, disk }: Session): boolean => copyOn(state.record, node)?.disk === disk
  if (!sessions.every(isNamed)) return false
  for (const [region, last] of state.touched) if (last < round) state.touched.delete(region)
  yield* askAll(sessions, { type: 'unmark', keep: [...state.touched.keys()] })
  return true
}
