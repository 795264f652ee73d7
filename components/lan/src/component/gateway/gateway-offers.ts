/** Decodes the service offers by which gateways advertise themselves. */
import type { Directory, KnownOffer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { GATEWAY_SERVICE } from '../../constants.ts'
import {
  firstOf,
  formatIpv4Interface,
  isOverlapping,
  isSameNetwork,
  parseIpv4Interface,
} from '../../core/ipv4.ts'
import type { GatewayOffer } from '../../core/plan-vm-network.ts'
import { conflictOf, type UsedByVms } from '../../core/vm-gateways.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'

/** The form in which a gateway advertises its address and prefix length. */
const ENDPOINT = /^\/ip4\/([\d.]+)\/ipcidr\/(\d{1,2})$/

/** The version of definitions that a gateway must read to serve new VMs. */
const NEW_VMS_VERSION = '2'

/**
 * Returns the advertised gateways.
 * @param offersOf - returns the offers for a service
 */
export function gatewaysIn(
  offersOf: (service: string) => readonly KnownOffer[],
): readonly GatewayOffer[] {
  return offersOf(GATEWAY_SERVICE).flatMap(({ node, endpoints: [endpoint = ''], details }) => {
    const [, host, prefixLength] = ENDPOINT.exec(endpoint) ?? []
    const address = parseIpv4Interface(`${host}/${prefixLength}`)
    if (address === undefined) return []
    return [
      {
        node,
        address,
        ...(!details?.['definitions']?.includes(NEW_VMS_VERSION) && { isOld: true }),
        ...traitsOf(details?.['traits']),
      },
    ]
  })
}

/** Returns the subnets in which the gateways serve VMs, such as `10.77.0.0/24`. */
export function vmSubnetsIn(directory: Directory): string[] {
  const all = gatewaysIn((service) => directory.offersOf(service)).map(({ address }) =>
    formatIpv4Interface({ ...address, host: firstOf(address) }),
  )
  return [...new Set(all)].toSorted()
}

/** Returns a subnet that overlaps the given one, and that a gateway serves or has a route to. */
export function gatewaySubnetOverlapping(directory: Directory, subnet: string): string | undefined {
  const parse = (text: string) => {
    const [address = '', length] = text.split('/')
    return { host: parseIpv4(address) ?? 0, prefixLength: Number(length) }
  }
  const routed = directory
    .offersOf(GATEWAY_SERVICE)
    .flatMap((one) => one.details?.['subnets'] ?? [])
  return [...vmSubnetsIn(directory), ...routed].find((one) =>
    isOverlapping(parse(one), parse(subnet)),
  )
}

export function traitsOf(traits: readonly string[] = []): Partial<GatewayOffer> {
  return {
    ...(traits.includes('automatic') && { isAutomatic: true }),
    ...(traits.includes('no-passt') && { lacksPasst: true }),
  }
}

/** Returns the gateways of a VM's subnet whose addresses conflict with no other gateway or VM. */
export function usableGateways(
  { network }: NetworkedVm,
  gateways: readonly GatewayOffer[],
  used: UsedByVms,
): readonly NodeId[] {
  const own = parseIpv4Interface(network?.address ?? '')
  if (own === undefined) return []
  return gateways
    .filter(({ address }) => isSameNetwork(address, own))
    .filter((gateway) => conflictOf(gateway, gateways, used) === undefined)
    .map(({ node }) => node)
}
