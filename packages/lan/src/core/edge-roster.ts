/**
 * The nodes that may use an edge. It is no member, so full nodes tell it. Nodes are only added, and
 * a revocation is final, so a full node that lags behind cannot undo what another has said.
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
