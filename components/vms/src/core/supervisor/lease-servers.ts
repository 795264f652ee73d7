/** Chooses the nodes that a host process asks for its lease. One of them must be the leader. */
import type { NodeId } from '@mycelium/interface'

/** The most nodes that a host process asks. It keeps a channel to each. */
export const LEASE_SERVERS_MAX = 16

export interface LeaseServersInput {
  /** The voters according to this node's replica. It is empty on a node without one. */
  readonly known: readonly NodeId[]
  /** The nodes that announce themselves as voters, which they do a few seconds late. */
  readonly announced: readonly NodeId[]
  /** The reachable full nodes. Each of them may become a voter at any time. */
  readonly authorities: readonly NodeId[]
}

export function chooseLeaseServers({
  known,
  announced,
  authorities,
}: LeaseServersInput): readonly NodeId[] {
  const proven = announced.filter((node) => authorities.includes(node))
  // The replica of a node that has been dropped from the group knows only former voters.
  const all = known.length > 0 ? [...known, ...proven] : [...proven, ...authorities, ...announced]
  return [...new Set(all)].slice(0, LEASE_SERVERS_MAX)
}
