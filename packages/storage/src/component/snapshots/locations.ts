/** Finds the nodes that have a volume's snapshots. */
import type { NodeId } from '@mycelium/interface'
import type { VolumeRecord } from '../../core/record.ts'
import type { VolumeDeps } from '../deps.ts'
import type { RecordedVolume } from '../peers/replica-checks.ts'

/** Returns the nodes of all replicas: this one first, and the unreachable ones last. */
export function nodesToRead({ self, members }: VolumeDeps, { copies }: VolumeRecord): NodeId[] {
  const rankOf = (node: NodeId): number => (node === self ? 0 : members.isReached(node) ? 1 : 2)
  return copies.map(({ node }) => node).sort((one, other) => rankOf(one) - rankOf(other))
}

/** Asks the reachable replicas for the ids of their snapshots. */
export function snapshotsByNode(
  { self, engine, members }: VolumeDeps,
  { id, record }: RecordedVolume,
  signal: AbortSignal,
): Promise<ReadonlyMap<NodeId, readonly string[]>> {
  const nodes = record.copies.map(({ node }) => node)
  const on = nodes.filter((node) => node === self || members.isReached(node))
  return engine.snapshots.list(id, { on, signal })
}

export const nodesWith = (byNode: ReadonlyMap<NodeId, readonly string[]>, id: string): NodeId[] =>
  [...byNode].flatMap(([node, ids]) => (ids.includes(id) ? [node] : []))
