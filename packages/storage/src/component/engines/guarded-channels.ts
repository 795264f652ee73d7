import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'

/** Adds access control to the engine's channels, because the engine itself checks nobody. */
export class GuardedChannels implements BulkChannelProvider {
  readonly #channels: BulkChannelProvider
  readonly #admitted = new Set<BulkChannel>()
  /** Decides whether a node may open a volume. The default denies everyone. */
  mayOpen: (node: NodeId, id: string) => boolean = () => false

  constructor(channels: BulkChannelProvider) {
    this.#channels = channels
  }

  open(...given: Parameters<BulkChannelProvider['open']>): Promise<BulkChannel> {
    return this.#channels.open(...given)
  }

  accept(...given: Parameters<BulkChannelProvider['accept']>): AsyncIterable<BulkChannel> {
    return this.#admit(this.#channels.accept(...given))
  }

  /** Closes the channels of nodes that have lost access. */
  review(): void {
    for (const channel of this.#admitted) {
      if (channel.state === 'closed' || !this.#keepOrAbort(channel)) this.#admitted.delete(channel)
    }
  }

  async *#admit(incoming: AsyncIterable<BulkChannel>): AsyncIterable<BulkChannel> {
    for await (const channel of incoming) {
      if (!this.#keepOrAbort(channel)) continue
      this.#admitted.add(channel)
      yield channel
    }
  }

  #keepOrAbort(channel: BulkChannel): boolean {
    const [, id = ''] = /\/([\w-]+)[.][0-9a-f]+$/.exec(channel.purpose) ?? []
    if (this.mayOpen(channel.remote, id)) return true
    channel.abort(new Error('this node may not open the volume'))
    return false
  }
}
