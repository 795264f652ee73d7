import type { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'

/** Comes with `needs: ['vms']`. */
export interface VmsOfNode {
  /**
   * Connects to one of the `privatePorts` of a VM, from any full node. The stream outlasts a
   * takeover. It fails when the guest boots anew, and with the daemon of its gateway.
   *
   * Rejects `ERR_NODE_USAGE` if there is no such port, and
   * `ERR_NODE_NOT_READY` if it does not answer now; by passt that shows later, as a reset.
   */
  readonly connectVm: (name: string, port: number, options?: AbortOptions) => Promise<Duplex>
}
