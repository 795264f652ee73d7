/**
 * Deterministic rules by which the gateways of a subnet divide their work without communicating.
 */
import type { NodeId } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { isSameNetwork } from './ipv4.ts'
import type { GatewayOffer } from './plan-vm-network.ts'

/**
 * Returns the router addresses for which this gateway does proxy ARP. Each VM has one gateway as
 * its default router. If that one is gone, the remaining gateway with the lowest id answers for it.
 *
 * @param gateways - the reachable gateways, including `self` once it is advertised
 */
export function routersToProxy(
  self: GatewayOffer,
  routers: ReadonlySet<string>,
  gateways: readonly GatewayOffer[],
): readonly string[] {
  const near = gateways.filter(({ address }) => isSameNetwork(address, self.address))
  if (firstOf(near.map(({ node }) => node)) !== self.node) return []
  const there = new Set([self, ...near].map(({ address }) => formatIpv4(address.host)))
  return [...routers].filter((router) => !there.has(router))
}

/** The addresses and gateways that existing VMs use. */
export interface UsedByVms {
  readonly addresses: ReadonlySet<string>
  readonly gateways: ReadonlySet<NodeId>
}

/**
 * Returns a message if a VM or another gateway has this gateway's address. Of two gateways, the one
 * that already serves VMs keeps the address, or else the one with the lower id.
 */
export function conflictOf(
  { node, address }: GatewayOffer,
  gateways: readonly GatewayOffer[],
  used: UsedByVms,
): string | undefined {
  const host = formatIpv4(address.host)
  if (used.addresses.has(host)) return `a VM has the address ${host} of this gateway`
  const same = gateways.filter((other) => other.address.host === address.host)
  const all = [node, ...same.map((other) => other.node)]
  const first = firstOf(all.filter((one) => used.gateways.has(one))) ?? firstOf(all)
  return first === node ? undefined : `the gateway ${first} has the address ${host} too`
}

/**
 * Returns true if this gateway forwards frames between two VMs: it has the lowest id of the
 * reachable gateways that they share.
 */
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
