import type { Socket } from 'node:net'
import type { AbortOptions } from '@mycelium/interface'
import type { VpnAddressUser } from './candidate.ts'
import type { AddressStatus } from './describe.ts'
import type { OwnAddress } from './own-address.ts'

/** The context that `NETWORK_ADDRESS_SERVICE` adds. */
export interface NetworkAddressContext {
  readonly networkAddress: NetworkAddress
  /** Creates this node's part in the VPN's address. The caller starts it, and disposes of it. */
  readonly createVpnAddress: (user: VpnAddressUser) => OwnAddress
}

/** The network's own address and mDNS name on the LAN, which one full node holds at a time. */
export interface NetworkAddress {
  /**
   * Makes this node a candidate for holding the address, until the result is disposed of. `accept`
   * gets each TCP connection to one of these ports of the address, unread, with the client's real
   * IPv4 address. The connections of other ports go on.
   *
   * @throws {RangeError} a port is invalid, or is served already
   */
  serve(init: {
    readonly ports: readonly number[]
    readonly accept: (socket: Socket, client: string) => void
  }): AsyncDisposable
  /** Never blocks. All full nodes get the same address and name, also while nobody holds it. */
  current(): AddressStatus & { readonly name: string }
  /**
   * Gives the address back to the range or the DHCP server. Call it when every node is about to
   * stop serving, or has stopped. A node that still serves after 30 s allocates an address again.
   *
   * @param ports - the caller's ports. The address is kept if this node serves any other.
   */
  release(ports: readonly number[], options: AbortOptions): Promise<void>
}
