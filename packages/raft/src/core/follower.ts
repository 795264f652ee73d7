/** How a follower handles the leader's appends, heartbeats and snapshots. */
import { LogBehindError } from '../errors.ts'
import { configOf } from './membership.ts'
import { switchTo } from './leader.ts'
import type { Raft } from './raft.ts'
import type { MessageOf, Snapshot } from './types.ts'

export function handleAppend(raft: Raft, message: MessageOf<'append'>): void {
  const { log } = raft
  const { from: to, previous, entries, commit } = message
  if (previous.index < log.committed) {
    // The append is stale. The committed entries are known to match the leader's.
    return raft.sendAfterPersist({ type: 'append-response', to, index: log.committed })
  }
  const last = log.offer(previous, entries, commit)
  if (last !== undefined) return raft.sendAfterPersist({ type: 'append-response', to, index: last })
  const { index } = previous
  const rejected = log.agreementBefore({
    term: previous.term,
    index: Math.min(index, log.lastIndex),
  })
  raft.sendAfterPersist({ type: 'append-response', to, index, rejected })
}

/**
 * Detects a log that has lost acknowledged data. A heartbeat commits only entries that this member
 * acknowledged in that term, when both entries and term were durable. If the term was lost, the
 * local entries may differ from the leader's. Call this before adopting the message's term.
 */
export function checkNoDataLost(raft: Raft, { term, commit }: MessageOf<'heartbeat'>): void {
  const { lastIndex, committed } = raft.log
  if (term < raft.term || commit <= committed) return
  if (term === raft.term && commit <= lastIndex) return
  throw new LogBehindError(
    `entry ${commit} was acknowledged in term ${term}, and the log ends with ${lastIndex} in ` +
      `term ${raft.term}: data was lost`,
  )
}

export function handleHeartbeat(raft: Raft, message: MessageOf<'heartbeat'>): void {
  const { from: to, commit, round } = message
  raft.log.commitTo(commit)
  raft.send({ type: 'heartbeat-response', to, round })
}

export function handleSnapshot(raft: Raft, message: MessageOf<'snapshot'>): void {
  const { from: to, snapshot } = message
  const { log } = raft
  const index = restore(raft, snapshot) ? log.lastIndex : log.committed
  raft.sendAfterPersist({ type: 'append-response', to, index })
}

/** Installs a snapshot. Returns false if it was not needed. */
function restore(raft: Raft, snapshot: Snapshot): boolean {
  const { log } = raft
  const { id, membership } = snapshot
  if (id.index <= log.committed) return false
  const config = configOf(membership)
  // The snapshot may predate the change that added this node. The node then cannot campaign until
  // it has applied that change, but it needs the snapshot to get there.
  if (log.has(id)) {
    // The log already has these entries, so only advance the commit index.
    log.commitTo(id.index)
    return false
  }
  log.restore(snapshot)
  raft.progress.clear()
  switchTo(raft, config)
  const own = raft.progress.get(raft.id)
  own?.acknowledged(log.lastIndex)
  return true
}
