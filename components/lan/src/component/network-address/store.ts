import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import * as z from 'zod'
import type { Allocation } from '../../core/network-address.ts'
import { NETWORK_DHCP_SLOT, RANGE_ADDRESSES_MAX, VPN_DHCP_SLOT } from '../../core/plan.ts'

/** The allocation is not part of the LAN plan, from which older releases would drop it. */
export const ALLOCATION_KEY = 'placement/house/network-address'

/** What distinguishes the addresses that lead to a full node. */
export interface AddressKind {
  /** Its name in messages. */
  readonly noun: string
  /** The key of its allocation. */
  readonly key: string
  readonly dhcpSlot: string
  /** The offer of each node that serves. It has the detail `why` if it cannot hold the address. */
  readonly service: string
}

export const NETWORK_ADDRESS: AddressKind = {
  noun: "the network's address",
  key: ALLOCATION_KEY,
  dhcpSlot: NETWORK_DHCP_SLOT,
  service: 'mycelium-network-address',
}

/** A router forwards a port to this address, so it is given neither to a VM nor to the network. */
export const VPN_ADDRESS: AddressKind = {
  noun: "the VPN's address",
  key: `${ALLOCATION_KEY}-of-vpn`,
  dhcpSlot: VPN_DHCP_SLOT,
  service: 'mycelium-vpn-address',
}

const schema = z.object({ slot: z.string(), taken: z.array(z.string()).max(RANGE_ADDRESSES_MAX) })

/** Returns the store of the allocation. An unreadable one counts as absent, to hinder no VM. */
export function allocationStore(deps: SignedRecordStoreDeps): SignedRecordStore<Allocation> {
  return new SignedRecordStore<Allocation>(deps, {
    codec: jsonCodec(schema),
    onUnreadable: () => {},
  })
}
