import type { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'

/** The API of the VM component for other components, which get it with `needs: ['vms']`. */
export interface VmsOfNode {
  /**
   * Connects to one of a VM's `privatePorts` from any full node. The stream survives a takeover. It
   * fails when the guest reboots or the gateway's daemon stops.
   *
   * Rejects with `ERR_NODE_USAGE` if there is no such port, and with `ERR_NODE_NOT_READY` if the
   * guest does not respond. With a gateway that runs without root, through passt, the latter
   * shows up later as a connection reset.
   */
  readonly connectVm: (name: string, port: number, options?: AbortOptions) => Promise<Duplex>
}
