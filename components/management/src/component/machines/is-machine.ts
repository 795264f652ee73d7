import type { MemberStatus } from '@mycelium/component'

/** Returns true for a full or light node. A client node has no work, and comes and goes. */
export function isMachine({ nodeType = 'hypha', isAuthority }: MemberStatus): boolean {
  return isAuthority || nodeType !== 'hypha'
}
