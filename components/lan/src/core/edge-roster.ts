/**
 * The nodes that may use an edge. It is no member, so full nodes tell it. A node stays while
 * any of them lists it, and a revocation is final, so one that lags behind cannot undo what another
 * has said.
 */
import type { NodeId } from '@mycelium/interface'

/** The most nodes of each list, as many as a fabric knows. Beyond that the oldest are forgotten. */
export const ROSTER_NODES_MAX = 2_048

export interface Roster {
  /** The nodes that may also change the roster. */
  readonly fullNodes: readonly NodeId[]
  readonly members: readonly NodeId[]
  readonly revoked: readonly NodeId[]
}

/** All nodes that one full node knows now. */
export interface NodeList extends Omit<Roster, 'revoked'> {
  /** It is empty if the full node has heard of no gateway yet. */
  readonly gateways: readonly NodeId[]
}

/** The list of each connected node. Full nodes that are older or have just started have none. */
export type NodeLists = ReadonlyMap<NodeId, NodeList | undefined>

export function mergeRosters(one: Roster, other: Roster): Roster {
  const revoked = new Set([...one.revoked, ...other.revoked])
  const both = (list: keyof Roster): NodeId[] =>
    [...new Set([...one[list], ...other[list]])]
      .filter((node) => list === 'revoked' || !revoked.has(node))
      .slice(-ROSTER_NODES_MAX)
  return { fullNodes: both('fullNodes'), members: both('members'), revoked: both('revoked') }
}

/** Returns what a full node has to tell an edge that has this roster, if anything. */
export function rosterNews(
  theirs: Omit<Roster, 'revoked'>,
  own: Omit<Roster, 'revoked'> & { readonly isRevoked: (node: NodeId) => boolean },
): Roster | undefined {
  const missing = (list: 'fullNodes' | 'members'): NodeId[] => {
    const known = new Set(theirs[list])
    return own[list].filter((node) => !known.has(node) && !own.isRevoked(node))
  }
  const revoked = [...new Set([...theirs.fullNodes, ...theirs.members])].filter(own.isRevoked)
  const news = { fullNodes: missing('fullNodes'), members: missing('members'), revoked }
  return Object.values(news).some(({ length }) => length > 0) ? news : undefined
}

/**
 * Returns the roster without the nodes that nobody lists, after the list of `sender` has changed.
 * Only the sender's word for itself counts, so a key that a thief has added cannot keep itself.
 */
export function pruneRoster(roster: Roster, lists: NodeLists, sender: NodeId): Roster {
  const listed = roster.fullNodes.flatMap(
    (node) => lists.get(node)?.fullNodes.filter((one) => one !== node) ?? [],
  )
  const full = new Set([sender, ...listed])
  const kept = { ...roster, fullNodes: roster.fullNodes.filter((node) => full.has(node)) }
  // A full node without a list would add its members again at once.
  if (kept.fullNodes.some((node) => lists.has(node) && !lists.get(node))) return kept
  const unlisted = new Set(unlistedMembers(kept, lists))
  return { ...kept, members: roster.members.filter((node) => !unlisted.has(node)) }
}

/** Returns the members of the roster that no connected full node lists. */
export function unlistedMembers({ fullNodes, members }: Roster, lists: NodeLists): NodeId[] {
  const listed = new Set(fullNodes.flatMap((node) => lists.get(node)?.members ?? []))
  return members.filter((node) => !listed.has(node))
}

/** Returns true for a gateway. While no full node names any, the ports must work all the same. */
export function mayClaimPorts({ fullNodes }: Roster, lists: NodeLists, node: NodeId): boolean {
  const gateways = fullNodes.flatMap((one) => lists.get(one)?.gateways ?? [])
  return gateways.length === 0 || gateways.includes(node)
}
