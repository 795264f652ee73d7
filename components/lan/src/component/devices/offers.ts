/** What gateways tell each other about the cards on the LAN. */
import type { Directory, Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { listAs, listIn } from '../lan/gateway-state.ts'

const SERVICE = 'mycelium-lan-devices'

export interface DeviceOffer {
  /** Why the gateway cannot hold a card, if it cannot. */
  readonly why: string | undefined
  /** The VMs that it cannot reach. */
  readonly cutOff: readonly string[]
  /** The multiaddrs of its interface on the LAN. A node announces only those that it listens on. */
  readonly addresses: readonly string[]
}

export interface KnownDeviceOffer extends DeviceOffer {
  readonly node: NodeId
  readonly isReached: boolean
}

export function deviceOfferOf({ why, cutOff, addresses }: DeviceOffer): Offer {
  const lists = { ...listAs('cutOff', cutOff), ...listAs('addresses', addresses) }
  return { service: SERVICE, details: { ...lists, ...(why && { why: [why] }) } }
}

export function deviceOffersIn(directory: Directory): KnownDeviceOffer[] {
  return directory.offersOf(SERVICE).map(({ node, isReached, details }) => ({
    ...{ node, isReached, why: details?.['why']?.[0] },
    ...{ cutOff: listIn(details, 'cutOff'), addresses: listIn(details, 'addresses') },
  }))
}

/** Returns the offers of those gateways of a VM that can hold its card now. */
export function ableAmong(
  offers: readonly KnownDeviceOffer[],
  gateways: readonly NodeId[],
): KnownDeviceOffer[] {
  return offers.filter(({ node, isReached, why }) => isReached && !why && gateways.includes(node))
}
