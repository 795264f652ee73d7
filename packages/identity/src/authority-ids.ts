import type { NodeId } from '@mycelium/interface'
import { nodeIdOf } from './core/ids.ts'
import type { NetworkState } from './core/network-state.ts'

/** A state returns the same frozen list of keys until its authorities change. */
const ENCODED = new WeakMap<readonly Uint8Array[], readonly NodeId[]>()

/**
 * Returns the ids of a network's authorities, in the order of `state.authorities`. They are encoded
 * once for each change, because Base58 is slow and a network may have a thousand authorities.
 */
export function authorityIdsOf({
  authorities,
}: Pick<NetworkState, 'authorities'>): readonly NodeId[] {
  const ids = ENCODED.get(authorities) ?? Object.freeze(authorities.map(nodeIdOf))
  if (Object.isFrozen(authorities)) ENCODED.set(authorities, ids)
  return ids
}
