/** What an owner does for snapshots and rollbacks. */
import type { Outcome, OwnerState } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { askAll } from './session.ts'

/**
 * Takes a snapshot between two numbered changes. It goes to the current replicas in one step, and
 * each of them has been sent exactly the changes up to there.
 *
 * It stays out of the log, so it is never sent again: a replica that gets the log replayed may have
 * applied later changes already. Such a replica lacks the snapshot, as does one that is joining.
 */
export function* takeSnapshot(state: OwnerState, snapshot: string): Procedure<Outcome> {
  // Wait as a write would, so that a replica that is just reconnecting gets the snapshot too.
  yield () =>
    [...state.peers.values()].every(
      (peer) => !state.isCounted(peer) || peer.session?.phase === 'current',
    )
  const old = state.sessions('greeted', 'joining', 'current').find((one) => !one.keepsSnapshots)
  if (old) return { type: 'unsupported', node: old.node }
  const { sizeBytes } = state.record
  const takers = state.sessions('current')
  const replies = yield* askAll(takers, { type: 'snapshot', snapshot })
  const nodes = takers.flatMap(({ node }, at) => {
    const reply = replies[at]
    return reply?.type === 'listed' && reply.snapshots.includes(snapshot) ? [node] : []
  })
  return { type: 'taken', nodes, sizeBytes }
}

/** Records that no earlier user may resume, because the content is about to be replaced. */
export function* endContinuity(state: OwnerState): Procedure {
  const continuity = ++state.wanted.continuity
  yield () => state.record.continuity >= continuity
}
