import type { NodeId } from '@mycelium/interface'
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import {
  firstFreeHost,
  formatIpv4Interface,
  type Ipv4Interface,
  isHostOf,
  isSameNetwork,
} from './ipv4.ts'

/** A node that leads to VMs, and its own address among them. */
export interface GatewayOffer {
  readonly node: NodeId
  readonly address: Ipv4Interface
  /** Of the first release, which hears nothing of VMs that are made now. */
  readonly isOld?: boolean
  /** Nobody has set it up: it is one while VMs with `opensGateways` want it. */
  readonly isAutomatic?: boolean
  /** It leads to the world only if its machine forwards and masquerades. */
  readonly lacksPasst?: boolean
}

/** That lead to one VM. */
export const GATEWAYS_MAX = 16

export interface VmNetworkRequest {
  /** At least one. */
  readonly gateways: readonly GatewayOffer[]
  /** Of other VMs, without prefix. */
  readonly taken: readonly string[]
  /** With or without the length of the prefix. Absent: the next free one. */
  readonly wanted?: string
}

export interface VmNetworkPlan {
  /** With the length of the prefix. */
  readonly address: string
  /** The guest's way out. */
  readonly router: string
  /** Those that lead to it. */
  readonly gateways: readonly NodeId[]
}

/** Why an address cannot be had. */
export interface VmNetworkRefusal {
  readonly problem: string
  /** Somebody else has it. */
  readonly isTaken: boolean
}

/** Which address a new VM gets, and by which gateways it is reached. */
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
    return { problem: `no gateway leads to ${wanted}: they are ${names}`, isTaken: false }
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
