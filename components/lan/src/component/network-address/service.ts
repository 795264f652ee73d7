import type { ServiceKey } from '@mycelium/component'
import type { NetworkAddressContext } from './context.ts'

/** The network's own address on the LAN. */
export const NETWORK_ADDRESS_SERVICE: ServiceKey<NetworkAddressContext> = {
  name: 'network-address',
}
