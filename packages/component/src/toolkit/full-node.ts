import { NotReadyError } from '../errors.ts'
import type { NodeContext } from '../contract/node-context.ts'
import { NEEDS_FULL_NODE } from '../remedy.ts'

/**
 * Returns true if this node is a full node, which may change the network's configuration. A node
 * that knows of its own revocation is none.
 */
export function isFullNode(deps: Pick<NodeContext, 'membership' | 'isSelfRevoked'>): boolean {
  return deps.membership.status().network?.isAuthority === true && deps.isSelfRevoked?.() !== true
}

/**
 * @param what - the words that follow "only full nodes", such as `manage certificates`
 * @throws {NotReadyError} `ERR_NODE_NOT_READY`: this is not a full node
 */
export function requireFullNode(
  deps: Pick<NodeContext, 'membership' | 'isSelfRevoked'>,
  what: string,
): void {
  if (!isFullNode(deps))
    throw new NotReadyError(`only full nodes ${what}`, { fix: NEEDS_FULL_NODE })
}
