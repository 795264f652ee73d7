/** Decides what a volume needs before the next member of a store stops or is removed. */
import type { NodeId } from '@mycelium/interface'
import { copyOn, isInSync, type VolumeRecord } from '../record.ts'

/** The members of a store, as one of them sees them. */
export interface MemberView {
  readonly self: NodeId
  readonly staying: readonly NodeId[]
  readonly leaving: readonly NodeId[]
  /** The members that are connected, including `self`. */
  readonly reachable: readonly NodeId[]
}

/** What a member finds of its own replica. */
export interface LocalReplica {
  /** The id of its files, unless some are missing. */
  readonly disk: string | undefined
  /** Whether an owner is connected to it. */
  readonly isConnected: boolean
}

export interface RepairPlan {
  /** What is awaited, as a clause that follows the volume's name. */
  readonly wait: string
  /** Whether an owner could make progress now. */
  readonly isPossible: boolean
  /** Where the replicas must move, if the record does not say so yet. */
  readonly nodes?: readonly NodeId[]
}

/**
 * Returns what a volume needs, if anything.
 * @param isHeld - whether some member has its lease
 */
export function planRepair(
  { record, isHeld }: { readonly record: VolumeRecord; readonly isHeld: boolean },
  local: LocalReplica,
  members: MemberView,
): RepairPlan | undefined {
  const { self, leaving, reachable } = members
  const own = copyOn(record, self)
  const isIntact = isInSync(own) && own?.disk === local.disk
  const sources = record.copies.filter((copy) => (copy === own ? isIntact : isInSync(copy)))
  const isPossible = sources.some(({ node }) => reachable.includes(node))
  if (record.copies.some(({ node }) => leaving.includes(node))) {
    return planMove(record, members, isPossible)
  }
  // Without another replica in sync, there is nothing to catch up with.
  if (own === undefined || own.isLeaving || sources.every((copy) => copy === own)) return undefined
  // An owner that has not connected since this process started is about to drop the replica.
  if (isIntact && (local.isConnected || !isHeld)) return undefined
  const state = isInSync(own) ? 'not confirmed yet' : own.state
  return { wait: `has a replica on ${self} that is ${state}`, isPossible }
}

function planMove(record: VolumeRecord, members: MemberView, isPossible: boolean): RepairPlan {
  const { staying, leaving, reachable } = members
  const present = record.copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
  const kept = present.filter((node) => !leaving.includes(node))
  // Each volume begins at another member, so that the moved replicas spread out.
  const first = Number.parseInt(record.uid.slice(0, 4), 16) % staying.length
  const candidates = [...staying.slice(first), ...staying.slice(0, first)]
    .filter((node) => !kept.includes(node))
    .sort((one, other) => Number(reachable.includes(other)) - Number(reachable.includes(one)))
  const nodes = [...kept, ...candidates].slice(0, present.length)
  if (nodes.length < record.copiesMin) {
    const wait = `needs ${record.copiesMin} replicas, and only ${nodes.length} members would stay`
    return { wait, isPossible: false }
  }
  const from = record.copies.map(({ node }) => node).filter((node) => leaving.includes(node))
  const wait = `is moving from ${from.join(', ')} to ${nodes.join(', ')}`
  return { wait, isPossible, ...(kept.length < present.length && { nodes }) }
}

/** Returns a snapshot that none of `nodes` has. A new replica gets no earlier snapshots. */
export function snapshotLostBy(
  snapshots: ReadonlyMap<NodeId, readonly string[]>,
  nodes: readonly NodeId[],
): string | undefined {
  const kept = new Set(nodes.flatMap((node) => snapshots.get(node) ?? []))
  return [...snapshots.values()].flat().find((id) => !kept.has(id))
}
