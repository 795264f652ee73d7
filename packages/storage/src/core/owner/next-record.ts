import { Backlog } from './backlog.ts'
import { scrub } from './equalize.ts'
import type { OwnerState, Peer } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord, withRenamed } from '../record.ts'
import type { Session } from './session.ts'

/**
 * Whether a replica has every acknowledged write: it completed a flush after writes began to wait
 * for it.
 */
const isProven = (peer: Peer | undefined, round = 1): boolean =>
  peer?.session?.phase === 'current' && peer.session.round >= round

/** Whether the replicas that stay are ready to do without the others. */
const areWantedProven = ({ record, wanted, peers }: OwnerState): boolean =>
  wanted.nodes.every((node) => isInSync(copyOn(record, node)) && isProven(peers.get(node)))

/** Whether a replica that leaves has current data, from which the others could be repaired. */
const hasLeavingSource = ({ record, wanted }: OwnerState): boolean =>
  record.copies.some((copy) => isInSync(copy) && !wanted.nodes.includes(copy.node))

/**
 * Scrubs the volume before an in-sync replica leaves. Being in sync says that a replica has got
 * every write, and not that its disk still has them.
 */
export function* verifyMoves(state: OwnerState): Procedure {
  const isLeaving = ({ node }: Session): boolean => !state.wanted.nodes.includes(node)
  for (;;) {
    // A replica that does not respond can repair nothing, and soon leaves the in-sync set.
    yield () =>
      hasLeavingSource(state) && state.sessions('current').some(isLeaving) && areWantedProven(state)
    const { nodes } = state.wanted
    state.isVerifying = true
    yield* scrub(state)
    state.isVerifying = false
    state.verified = nodes
    yield () => !hasLeavingSource(state) || !isVerified(state)
    state.verified = []
  }
}

const isVerified = ({ wanted, verified }: OwnerState): boolean =>
  wanted.nodes.every((node) => verified.includes(node))

/** Returns what the lease record should say now. */
export function nextRecord(state: OwnerState): VolumeRecord {
  const { record, wanted, isVerifying } = state
  const { sizeBytes, continuity, nodes, renamed } = wanted
  // An entry that is renamed stays in sync, because it may be the only source for the others.
  if (renamed && copyOn(record, renamed.from) && !copyOn(record, renamed.to))
    return withRenamed(record, renamed)
  const mayLeave =
    areWantedProven(state) && !isVerifying && (isVerified(state) || !hasLeavingSource(state))
  const copies = record.copies
    .map((copy) => withBacklog(state, copy, nextCopy(state, copy)))
    .map((copy) => ({ ...copy, isLeaving: !nodes.includes(copy.node) }))
    .filter(({ isLeaving, disk }) => !isLeaving || !(mayLeave || disk === ''))
  for (const node of nodes) {
    if (!copyOn(record, node))
      copies.push({ node, disk: '', boot: '', state: 'stale', isLeaving: false })
  }
  return { ...record, sizeBytes, continuity, copies }
}

function nextCopy({ peers, record }: OwnerState, copy: CopyRecord): CopyRecord {
  const peer = peers.get(copy.node)
  if (peer?.session === undefined) return copy
  const { phase, disk, boot } = peer.session
  if (isProven(peer)) return { ...copy, disk, boot, state: 'in-sync' }
  if (isInSync(copy)) {
    // If replicas vanish together, keep them all in sync: nobody knows which one will return.
    const survivors = [...peers.values()].filter((other) => isProven(other, peer.lostRound))
    if (phase === 'current' || survivors.length < record.copiesMin) return copy
  }
  const isJoining = phase === 'joining' || phase === 'current'
  return { ...copy, state: isJoining ? 'joining' : (peer.trouble ?? 'stale') }
}

function withBacklog(state: OwnerState, before: CopyRecord, next: CopyRecord): CopyRecord {
  const { unixOffsetMs } = state.config
  if (isInSync(next)) {
    const { behind: _, ...copy } = next
    return copy
  }
  const behind =
    isInSync(before) && unixOffsetMs !== undefined
      ? { since: Math.floor(state.now + unixOffsetMs), bytes: 0 }
      : state.backlogs.get(next.node)?.report(state.record.sizeBytes)
  return behind ? { ...next, behind } : next
}

/** Starts and ends backlogs after the record has changed, before the log forgets anything. */
export function followBacklogs({ record, backlogs, peers, log, config }: OwnerState): void {
  for (const node of backlogs.keys()) if (!copyOn(record, node)?.behind) backlogs.delete(node)
  for (const copy of record.copies) {
    if (copy.behind === undefined || isInSync(copy) || backlogs.has(copy.node)) continue
    const backlog = new Backlog(copy.behind, config.regionBytes)
    for (const [, change] of log.after(peers.get(copy.node)?.durable ?? -1))
      if (change.type !== 'grow') backlog.add(change)
    backlogs.set(copy.node, backlog)
  }
}

export function isSameRecord(one: VolumeRecord, other: VolumeRecord): boolean {
  const fields = ['node', 'disk', 'boot', 'state', 'isLeaving'] as const
  return (
    one.sizeBytes === other.sizeBytes &&
    one.continuity === other.continuity &&
    one.copies.length === other.copies.length &&
    one.copies.every(({ behind }, at) => behind?.bytes === other.copies[at]?.behind?.bytes) &&
    one.copies.every((copy, at) => fields.every((name) => copy[name] === other.copies[at]?.[name]))
  )
}
