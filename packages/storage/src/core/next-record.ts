import type { OwnerState, Peer } from './owner-state.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

/** Answers have waited for it since before a flush that it has done: it lacks none of them. */
const isProven = (peer: Peer | undefined, round = 1): boolean =>
  peer?.session?.phase === 'current' && peer.session.round >= round

/** What the lease should say now. */
export function nextRecord(state: OwnerState): VolumeRecord {
  const { record, wanted, peers } = state
  const { sizeBytes, continuity, nodes } = wanted
  const mayLeave = nodes.every(
    (node) => isInSync(copyOn(record, node)) && isProven(peers.get(node)),
  )
  const copies = record.copies
    .map((copy) => ({ ...nextCopy(state, copy), isLeaving: !nodes.includes(copy.node) }))
    .filter(({ isLeaving, disk }) => !isLeaving || !(mayLeave || disk === ''))
  for (const node of nodes) {
    if (copyOn(record, node)) continue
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
    // Of copies that vanish together none is given up: nobody knows which will be back.
    const survivors = [...peers.values()].filter((other) => isProven(other, peer.lostRound))
    if (phase === 'current' || survivors.length < record.copiesMin) return copy
  }
  const isJoining = phase === 'joining' || phase === 'current'
  return { ...copy, state: isJoining ? 'joining' : (peer.trouble ?? 'stale') }
}

export function isSameRecord(one: VolumeRecord, other: VolumeRecord): boolean {
  const fields = ['node', 'disk', 'boot', 'state', 'isLeaving'] as const
  return (
    one.sizeBytes === other.sizeBytes &&
    one.continuity === other.continuity &&
    one.copies.length === other.copies.length &&
    one.copies.every((copy, at) => fields.every((name) => copy[name] === other.copies[at]?.[name]))
  )
}
