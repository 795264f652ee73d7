import type { AbortOptions, BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { DAEMON } from '../host-wire.ts'

export interface DaemonChannelsDeps {
  readonly self: NodeId
  /** On this machine. */
  readonly near: BulkChannelProvider
  /** To daemons of other nodes. */
  readonly far: BulkChannelProvider
}

/** Channels from the host of a VM to daemons: that of its own node is reached on this machine. */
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
