import type { NodeId } from '@mycelium/interface'
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import {
  firstFreeHost,
  formatIpv4Interface,
  type Ipv4Interface,
  isHostOf,
  isSameNetwork,
} from './ipv4.ts'

/** A gateway and its address in the VM subnet. */
export interface GatewayOffer {
  readonly node: NodeId
  readonly address: Ipv4Interface
  /** True for a node of the first release, which cannot read the definitions of new VMs. */
  readonly isOld?: boolean
  /** True if it was not configured, but opened for VMs with `opensGateways`. */
  readonly isAutomatic?: boolean
  /**
   * True if it has no passt. Guests then reach the Internet only if its machine forwards and
   * masquerades.
   */
  readonly lacksPasst?: boolean
}

/** The most gateways of one VM. */
export const GATEWAYS_MAX = 16

export interface VmNetworkRequest {
  /** The available gateways, at least one. */
  readonly gateways: readonly GatewayOffer[]
  /** The addresses of other VMs, without prefix lengths. */
  readonly taken: readonly string[]
  /** The requested address, with or without a prefix length. The default is the next free one. */
  readonly wanted?: string
}

export interface VmNetworkPlan {
  /** The VM's address with the prefix length. */
  readonly address: string
  /** The guest's default router. */
  readonly router: string
  /** The VM's gateways. */
  readonly gateways: readonly NodeId[]
}

/** The reason why an address cannot be assigned. */
export interface VmNetworkRefusal {
  readonly problem: string
  /** True if the address is in use, or none is free. */
  readonly isTaken: boolean
}

/** Chooses the address and the gateways of a new VM. */
export function planVmNetwork(request: VmNetworkRequest): VmNetworkPlan | VmNetworkRefusal {
  const { wanted, gateways } = request
  const networks = gateways
    .map(({ address }) => address)
    .filter((one, at, all) => all.findIndex((other) => isSameNetwork(one, other)) === at)
  const names = networks.map(formatIpv4Interface).join(', ')
  const taken = new Set(request.taken.map(parseIpv4))
  for (const { address } of gateways) taken.add(address.host)
  if (wanted === undefined) {
    for (const network of networks) {
      const host = firstFreeHost(network, taken)
      if (host !== undefined) return planOf({ ...network, host }, gateways)
    }
    return { problem: `no address is free beside ${names}`, isTaken: true }
  }
  const [text = '', length, ...more] = wanted.split('/')
  const host = parseIpv4(text)
  if (host === undefined || more.length > 0) {
    return { problem: `${wanted} is no address: it must be like 10.77.0.2`, isTaken: false }
  }
  const network = networks.find(
    (one) => isHostOf(one, host) && (length === undefined || length === `${one.prefixLength}`),
  )
  if (network === undefined) {
    return {
      problem: `${wanted} is in no gateway's subnet: the gateways are ${names}`,
      isTaken: false,
    }
  }
  if (taken.has(host)) return { problem: `${text} is taken`, isTaken: true }
  return planOf({ ...network, host }, gateways)
}

function planOf(address: Ipv4Interface, all: readonly GatewayOffer[]): VmNetworkPlan {
  const gateways = all.filter((one) => isSameNetwork(one.address, address)).slice(0, GATEWAYS_MAX)
  const router = gateways[0]?.address ?? address
  return {
    address: formatIpv4Interface(address),
    router: formatIpv4(router.host),
    gateways: gateways.map(({ node }) => node),
  }
}
