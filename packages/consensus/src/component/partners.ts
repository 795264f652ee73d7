/**
 * Chooses the full nodes that a node stays connected to in a large network (ADR 71). Cards and new
 * heights travel only over links, and a node must hear them from enough nodes to trust them.
 */
import type { NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import type { Hash } from '../wire.ts'
import type { Card } from './peer-rpc.ts'
import { hasHonest } from './signed-genesis.ts'

export interface PartnersInput {
  /** The log that this node follows, if any. */
  readonly log: Hash | undefined
  /** The members of that log. */
  readonly deciders: readonly NodeId[]
  /** All full nodes, sorted by id. */
  readonly full: readonly NodeId[]
  readonly cards: ReadonlyMap<NodeId, Pick<Card, 'log'>>
}

/**
 * Returns the members of the log, or the nodes that would found one. While these follow another
 * log, it returns all full nodes, because adopting a log takes the cards of a third of them.
 */
export function partnersOf({ log, deciders, full, cards }: PartnersInput): readonly NodeId[] {
  const remaining = deciders.filter((node) => full.includes(node))
  const apart = [...cards].filter(([, card]) => (card.log ?? log) !== log).map(([node]) => node)
  if (remaining.length > 0) return hasHonest(apart, remaining) ? full : deciders
  return apart.some((node) => full.includes(node)) ? full : full.slice(0, MEMBERS_MAX)
}
