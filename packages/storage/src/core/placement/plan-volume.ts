/** Plans a volume's automatic maintenance: replacing replicas, catching up and scrubbing. */
import type { NodeId } from '@mycelium/interface'
import {
  chooseFit,
  type PlacementWish,
  type StorageCandidate,
  type StorageTrust,
} from './placement.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord } from '../record.ts'

export interface KnownNode extends StorageCandidate {
  readonly presence: 'reached' | 'away' | 'removed'
  /** Whether the node's settings allow it to store replicas. */
  readonly takesCopies: boolean
}

export interface VolumeSituation {
  readonly wish: Required<Pick<PlacementWish, 'copies' | 'dataClass' | 'prefer'>> &
    Pick<PlacementWish, 'sites'>
  readonly record: VolumeRecord
  /** All nodes that have a replica or could get one. */
  readonly nodes: readonly KnownNode[]
  /** The nodes whose replicas have been out for too long. See {@link Outages}. */
  readonly overdue: readonly NodeId[]
  readonly isScrubDue: boolean
}

/** A maintenance job. A move to the volume's current nodes brings their replicas up to date. */
export type Maintenance =
  | { readonly type: 'move'; readonly nodes: readonly NodeId[] }
  | { readonly type: 'scrub' }

/** Returns the next job. The result stays the same until the job is done or no longer useful. */
export function planVolume(
  situation: VolumeSituation,
  trust: StorageTrust,
): Maintenance | undefined {
  const { record, isScrubDue } = situation
  const isReached = ({ node }: CopyRecord): boolean =>
    situation.nodes.some((one) => one.node === node && one.presence === 'reached')
  if (!record.copies.some((copy) => isInSync(copy) && isReached(copy))) return undefined
  const staying = record.copies.filter(({ isLeaving }) => !isLeaving)
  const now = staying.map(({ node }) => node).sort()
  const wanted = wantedNodes(situation, now, trust).sort()
  const nodes = wanted.length >= record.copiesMin ? wanted : now
  const behind = staying.filter((copy) => !isInSync(copy) && isReached(copy))
  const mayLeave = staying.length < record.copies.length && staying.every(isReached)
  if (nodes.join() !== now.join()) return { type: 'move', nodes }
  // Replicas also catch up during a scrub, and one that never does must not block scrubs.
  if (isScrubDue) return { type: 'scrub' }
  return behind.length > 0 || mayLeave ? { type: 'move', nodes } : undefined
}

/** Returns true if too few of these nodes are fit for the volume, so that more would matter. */
export function isShortOfNodes(situation: VolumeSituation, trust: StorageTrust): boolean {
  const now = situation.record.copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
  return chooseNodes(situation, now, trust).chosen.length < situation.wish.copies
}

function wantedNodes(
  situation: VolumeSituation,
  now: readonly NodeId[],
  trust: StorageTrust,
): NodeId[] {
  const { chosen, present } = chooseNodes(situation, now, trust)
  // An unhealthy replica is dropped only when there is a better one.
  return [...new Set([...chosen, ...present])].slice(0, situation.wish.copies)
}

/** Returns the fit nodes, and the members that have a replica, each the best first. */
function chooseNodes(
  { wish, record, nodes, overdue }: VolumeSituation,
  now: readonly NodeId[],
  trust: StorageTrust,
): { readonly chosen: NodeId[]; readonly present: NodeId[] } {
  const members = nodes.filter(({ presence }) => presence !== 'removed')
  const isWell = ({ node, presence }: KnownNode): boolean =>
    presence === 'reached' && isInSync(copyOn(record, node))
  // With too many replicas, choose by health. Space and load vary, and the plan must be stable.
  const replicaNodes = members
    .filter(({ node }) => now.includes(node))
    .map((one) => ({ ...one, freeBytes: Number(isWell(one)), load: 0 }))
    .sort((one, other) => other.freeBytes - one.freeBytes || (one.node < other.node ? -1 : 1))
  const others = members.filter(
    ({ node, presence }) => presence === 'reached' && !now.includes(node),
  )
  const candidates = [...replicaNodes, ...others].filter(
    ({ node, takesCopies }) => takesCopies && !overdue.includes(node),
  )
  const chosen = chooseFit({ ...wish, sizeBytes: record.sizeBytes, keep: now }, candidates, trust)
  return { chosen, present: replicaNodes.map(({ node }) => node) }
}

/** Tracks how long each replica of a volume has been unusable, as seen from one node. */
export class Outages {
  #since = new Map<string, number>()

  /**
   * Returns the nodes that were unreachable for `limitMs`, or reachable that long without catching
   * up.
   */
  overdue(
    { copies }: VolumeRecord,
    isReached: (node: NodeId) => boolean,
    { now, limitMs }: { readonly now: number; readonly limitMs: number },
  ): NodeId[] {
    const keyOf = ({ node }: CopyRecord): string => `${node} ${isReached(node)}`
    const sinceOf = (copy: CopyRecord): number => this.#since.get(keyOf(copy)) ?? now
    const out = copies.filter((copy) => !isReached(copy.node) || !isInSync(copy))
    this.#since = new Map(out.map((copy) => [keyOf(copy), sinceOf(copy)]))
    return out
      .filter((copy) => now - sinceOf(copy) >= limitMs)
      .filter(({ node, state }) => state !== 'joining' || !isReached(node))
      .map(({ node }) => node)
  }
}

/**
 * Returns the node among `able` that maintains a volume, preferring one with an in-sync replica.
 */
export function maintainerOf(record: VolumeRecord, able: readonly NodeId[]): NodeId | undefined {
  const near = record.copies.find((copy) => isInSync(copy) && able.includes(copy.node))
  return near?.node ?? able.toSorted()[0]
}

/** Returns whether `copy` may be erased: the volume has moved and is healthy without it. */
export function isLeftBehind(
  copy: { readonly node: NodeId; readonly uid: string },
  record: VolumeRecord,
  isReached: (node: NodeId) => boolean,
): boolean {
  return (
    record.uid === copy.uid &&
    record.copies.every((one) => one.node !== copy.node && isInSync(one) && isReached(one.node))
  )
}
