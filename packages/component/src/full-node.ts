import type { NodeContext } from './node-context.ts'

/** Returns true if this node is a full node, which may change the network's configuration. */
export function isFullNode({ membership }: Pick<NodeContext, 'membership'>): boolean {
  return membership.status().network?.isAuthority === true
}
