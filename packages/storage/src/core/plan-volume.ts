/** What a volume needs next, so that nobody has to look after it. */
import type { NodeId } from '@mycelium/interface'
import {
  chooseFit,
  type PlacementWish,
  type StorageCandidate,
  type StorageTrust,
} from './placement.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

export interface KnownNode extends StorageCandidate {
  readonly presence: 'reached' | 'away' | 'removed'
  /** By its settings. */
  readonly takesCopies: boolean
}

export interface VolumeSituation {
  readonly wish: Required<Pick<PlacementWish, 'copies' | 'dataClass' | 'prefer'>>
  readonly record: VolumeRecord
  /** All that have a copy, and all that might get one. */
  readonly nodes: readonly KnownNode[]
  /** Their copies have been out for too long: see {@link Outages}. */
  readonly overdue: readonly NodeId[]
  readonly isScrubDue: boolean
}

/** A move to the nodes that it has already brings them up to date. */
export type Tending =
  { readonly type: 'move'; readonly nodes: readonly NodeId[] } | { readonly type: 'scrub' }

/** The same answer until the work is done, or has become pointless. */
export function planVolume(situation: VolumeSituation, trust: StorageTrust): Tending | undefined {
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
  // Copies catch up during a scrub too, and one that never does must not keep it off.
  if (isScrubDue) return { type: 'scrub' }
  return behind.length > 0 || mayLeave ? { type: 'move', nodes } : undefined
}

function wantedNodes(
  { wish, record, nodes, overdue }: VolumeSituation,
  now: readonly NodeId[],
  trust: StorageTrust,
): NodeId[] {
  const members = nodes.filter(({ presence }) => presence !== 'removed')
  const isWell = ({ node, presence }: KnownNode): boolean =>
    presence === 'reached' && isInSync(copyOn(record, node))
  // Where there are too many, health decides: room and load change, and the plan must not.
  const keepers = members
    .filter(({ node }) => now.includes(node))
    .map((one) => ({ ...one, freeBytes: Number(isWell(one)), load: 0 }))
    .sort((one, other) => other.freeBytes - one.freeBytes || (one.node < other.node ? -1 : 1))
  const others = members.filter(
    ({ node, presence }) => presence === 'reached' && !now.includes(node),
  )
  const candidates = [...keepers, ...others].filter(
    ({ node, takesCopies }) => takesCopies && !overdue.includes(node),
  )
  const chosen = chooseFit({ ...wish, sizeBytes: record.sizeBytes, keep: now }, candidates, trust)
  // A poor copy is given up only for a better one.
  return [...new Set([...chosen, ...keepers.map(({ node }) => node)])].slice(0, wish.copies)
}

/** For how long the copies of one volume have been of no use, as one node has seen it. */
export class Outages {
  #since = new Map<string, number>()

  /** Those that have been away for `limitMs`, or were there for as long and did not catch up. */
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

/** The one among `able` that tends a volume: if it can be, one that reads from its own disk. */
export function stewardOf(record: VolumeRecord, able: readonly NodeId[]): NodeId | undefined {
  const near = record.copies.find((copy) => isInSync(copy) && able.includes(copy.node))
  return near?.node ?? able.toSorted()[0]
}

/** Whether the files of `copy` may go: the volume has moved, and is whole without them. */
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
