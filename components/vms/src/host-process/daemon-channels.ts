import type { AbortOptions, BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { DAEMON } from '../host-protocol/host-wire.ts'

export interface DaemonChannelsDeps {
  readonly self: NodeId
  /** The Unix socket channels on this machine. */
  readonly near: BulkChannelProvider
  /** The channels to the daemons of other nodes. */
  readonly far: BulkChannelProvider
}

/**
 * Opens channels from a VM's host process to daemons: over a Unix socket to its own, and over the
 * network to the others.
 */
export class DaemonChannels implements BulkChannelProvider {
  readonly #deps: DaemonChannelsDeps

  constructor(deps: DaemonChannelsDeps) {
    this.#deps = deps
  }

  async open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<BulkChannel> {
    const { self, near, far } = this.#deps
    if (remote === self) return await near.open(DAEMON, purpose, options)
    return await far.open(remote, purpose, options)
  }

  accept(): never {
    throw new TypeError('daemons open no channels to hosts')
  }
}
