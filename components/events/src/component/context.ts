import type { MemberStatus, NodeContext } from '@mycelium/component'
import { namesOfNodes, type NodeNames } from '@mycelium/component/core'
import type { PrimaryState } from '@mycelium/spores/component'
import type { MachineFacts } from '../core/facts.ts'

/** What all components of this package get from the node. */
export type Context = NodeContext & PrimaryState

/** Returns the machines among the members, by name. Client nodes come and go, and are left out. */
export function machinesOf(members: readonly MemberStatus[]): MachineFacts[] {
  return members
    .filter(({ nodeType, isAuthority }) => isAuthority || (nodeType ?? 'hypha') !== 'hypha')
    .map(({ node, name = node, state, isSilent, isLockedOut, drain }) => ({
      ...{ node, name, isLockedOut, drain },
      isReachable: state !== 'away' && !isSilent,
      hasExpiredCertificate: state === 'degraded',
    }))
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** Returns this node's name, or its id if it has none. */
export function ownName({ members, membership }: Context): string {
  return members().find(({ isSelf }) => isSelf)?.name ?? membership.node
}

/** Returns the names that replace node ids in findings and events. */
export function namesIn({ members, shownNames }: Context): NodeNames {
  return new Map([...(shownNames?.() ?? []), ...namesOfNodes(members())])
}
