import { NotReadyError } from '@mycelium/component'
import type { LanLink } from '@mycelium/gateway'
import { hostOf } from '../../core/networked-vm.ts'
import type { EdgeIdentity } from './identity.ts'

/**
 * Returns the interface and address at which clients' packets arrive. Behind one-to-one NAT none
 * has the public address, and the first counts unless the owner has named another.
 *
 * @throws {NotReadyError} there is none
 */
export function edgeLinkIn(
  links: readonly LanLink[],
  { address, localAddress }: Pick<EdgeIdentity, 'address' | 'localAddress'>,
): LanLink {
  const named = links.find((one) => hostOf(one.address) === (localAddress ?? address))
  const link = localAddress === undefined ? (named ?? links[0]) : named
  if (link !== undefined) return link
  const lacked = localAddress ? `address ${localAddress} with a default route` : 'IPv4 address'
  throw new NotReadyError(`this machine has no ${lacked}`, { fix: 'check its network' })
}
