/** Builds the surveys of volumes from a short description of a network. */
import type { NodeId } from '@mycelium/interface'
import type { StorageTrust } from '../../../src/core/placement/placement.ts'
import type { KnownNode } from '../../../src/core/placement/plan-volume.ts'
import type { SurveyedVolume } from '../../../src/core/placement/what-if.ts'

export const SIZE = 4_096 * 100
export const TRUST: StorageTrust = { scoreOf: () => 1, domainOf: (node) => node }
export const ids = (nodes: string): NodeId[] => [...nodes] as NodeId[]

export type Nodes = Readonly<Record<string, Partial<KnownNode>>>

/** Returns a full volume with a replica on each of `holders`. One in upper case is stale. */
export function volumeOn(
  holders: string,
  nodes: Nodes,
  more: Partial<SurveyedVolume> & { readonly on?: string } = {},
): SurveyedVolume {
  const copies = [...holders].map((letter) => ({
    ...{ node: letter.toLowerCase() as NodeId, disk: 'disk', boot: 'boot', isLeaving: false },
    state: letter === letter.toLowerCase() ? ('in-sync' as const) : ('stale' as const),
  }))
  return {
    wish: { copies: copies.length, dataClass: 'standard', prefer: ids(more.on ?? '') },
    record: { sizeBytes: SIZE, copiesMin: 1, uid: '', continuity: 0, copies },
    nodes: Object.entries(nodes).map(([node, own]) => ({
      ...{ node: node as NodeId, nodeClass: 'sclerotium', presence: 'reached', takesCopies: true },
      ...{ zone: '', freeBytes: 10 * SIZE, load: 0, ...own },
    })),
    ...{ writtenBytes: SIZE, isOwned: false, isChanging: false, ...more },
  }
}
