/** What several gateways of VMs agree on without talking: who does what, and who may not help. */
import type { NodeId } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { isSameNetwork } from './ipv4.ts'
import type { GatewayOffer } from './plan-vm-network.ts'

/**
 * VMs send what is for the world to one gateway. Where that is gone, the first of the others
 * answers for its address.
 *
 * @param gateways - that are reached, `self` among them once the others know it
 */
export function routersToStandInFor(
  self: GatewayOffer,
  routers: ReadonlySet<string>,
  gateways: readonly GatewayOffer[],
): readonly string[] {
  const near = gateways.filter(({ address }) => isSameNetwork(address, self.address))
  if (firstOf(near.map(({ node }) => node)) !== self.node) return []
  const there = new Set([self, ...near].map(({ address }) => formatIpv4(address.host)))
  return [...routers].filter((router) => !there.has(router))
}

/** What VMs have already. */
export interface UsedByVms {
  readonly addresses: ReadonlySet<string>
  readonly gateways: ReadonlySet<NodeId>
}

/**
 * Why a gateway cannot lead to VMs, for people: somebody else has its address. Of two gateways the
 * one keeps it that leads to VMs already, else the first.
 */
export function conflictOf(
  { node, address }: GatewayOffer,
  gateways: readonly GatewayOffer[],
  used: UsedByVms,
): string | undefined {
  const host = formatIpv4(address.host)
  if (used.addresses.has(host))
    return `a VM has the address ${host} of this gateway: choose another`
  const same = gateways.filter((other) => other.address.host === address.host)
  const all = [node, ...same.map((other) => other.node)]
  const first = firstOf(all.filter((one) => used.gateways.has(one))) ?? firstOf(all)
  return first === node ? undefined : `${first} leads to VMs as ${host} too: choose another address`
}

/** Frames of one VM for another go over the first gateway that both have. */
export function carriesBetween(
  self: NodeId,
  [one, other]: readonly [readonly NodeId[], readonly NodeId[]],
  reached: ReadonlySet<NodeId>,
): boolean {
  return firstOf(one.filter((node) => other.includes(node) && reached.has(node))) === self
}

function firstOf(nodes: readonly NodeId[]): NodeId | undefined {
  return [...nodes].sort()[0]
}
