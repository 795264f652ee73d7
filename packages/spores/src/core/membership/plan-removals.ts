/** Decides when the leader removes the members that the lists of a store no longer name. */
import type { NodeId } from '@mycelium/interface'
import { isReady, type Replica, votersWanted } from './plan-members.ts'

/** What the lists of members say. Each array is sorted. */
export interface Listing {
  /** The members that may be replicas. */
  readonly staying: readonly NodeId[]
  /** True if two members stay, and both have the same witness. */
  readonly hasWitness: boolean
  /** The replicas that a majority of the voters no longer lists. */
  readonly leaving: readonly NodeId[]
  /** Those of `leaving` that no library holds back. */
  readonly released: readonly NodeId[]
}

/**
 * Pins the released members as removed. A voter keeps its vote until the members that stay can fill
 * every seat, so that a replacement never passes through a smaller group.
 */
export function withRemovals(
  replicas: readonly Replica[],
  { staying, released }: Listing,
  { voters, votersMax }: { readonly voters: readonly string[]; readonly votersMax: number },
): Replica[] {
  const able = replicas.filter((one) => staying.includes(one.node) && isReady(one))
  const areSeatsFilled = able.length >= votersWanted(staying.length, votersMax)
  return replicas.map((one) => {
    const mayGo = released.includes(one.node) && (areSeatsFilled || !voters.includes(one.raftId))
    return mayGo ? { ...one, pin: 'removed' } : one
  })
}
