/** Finds the nodes that could store the replicas of a new volume. */
import type { Clock, NodeId, Random } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import {
  chooseFit,
  MEASURED_MAX,
  orderToMeasure,
  type PlacementWish,
} from '../../core/placement/placement.ts'
import type { KnownNode } from '../../core/placement/plan-volume.ts'
import type { Members } from '../peers/members.ts'

/**
 * How long and how often to poll for other nodes' engines. A node starts its engine when it learns
 * of the first volume; older versions never do.
 */
const WAKE = { withinMs: 10_000, askMs: 100 }

export interface CandidatesDeps {
  readonly clock: Clock
  readonly random: Random
  readonly members: Pick<Members, 'all' | 'describe' | 'measure' | 'trust'>
  /** Adds to each node what the volume's rules say of it. */
  readonly checkRules?: (nodes: KnownNode[]) => KnownNode[]
}

/**
 * Returns nodes that take replicas, with their free space. In a large network it asks only as many
 * as it needs, {@link MEASURED_MAX} at a time.
 */
export async function findCandidates(
  { clock, random, members, checkRules = (nodes) => nodes }: CandidatesDeps,
  wish: PlacementWish & { readonly copies: number },
  signal: AbortSignal,
): Promise<KnownNode[]> {
  // The order is drawn once, so that the same nodes are asked again while their engines start.
  const all = checkRules(members.describe(members.all))
  const order = orderToMeasure(wish, all, random).map(({ node }) => node)
  const heard = new Map<NodeId, KnownNode>()
  const unheard = (): KnownNode[] =>
    members
      .describe([...order, ...members.all].filter((node) => !heard.has(node)))
      .filter(({ presence, takesCopies }) => presence === 'reached' && takesCopies)
  for (const until = clock.now() + WAKE.withinMs; ; await pause(WAKE.askMs, signal, clock)) {
    signal.throwIfAborted()
    for (const one of await members.measure(unheard().slice(0, MEASURED_MAX), signal)) {
      heard.set(one.node, one)
    }
    const candidates = checkRules([...heard.values()]).filter(({ takesCopies }) => takesCopies)
    const isEnough =
      heard.size >= MEASURED_MAX && chooseFit(wish, candidates, members.trust).length >= wish.copies
    if (isEnough || unheard().length === 0 || clock.now() >= until) return candidates
  }
}
