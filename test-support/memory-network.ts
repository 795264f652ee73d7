import { BulkRefusedError, BulkUnreachableError } from '@mycelium/interface'
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'

/** Connects nodes in this process by in-memory channels. */
export class MemoryNetwork {
  /** Every channel that was opened, with the node that accepted it. */
  readonly opened: { readonly to: NodeId; readonly pair: MemoryChannelPair }[] = []
  /** The unreachable nodes. */
  readonly away = new Set<NodeId>()
  /** The acceptors, by node and purpose prefix. */
  readonly #accepting = new Map<string, ReadableStreamDefaultController<BulkChannel>>()

  provider(local: NodeId): BulkChannelProvider {
    return {
      open: async (remote, purpose, { signal } = {}) => {
        await Promise.resolve()
        signal?.throwIfAborted()
        if (this.away.has(remote)) throw new BulkUnreachableError(remote, 'it is away')
        const [, acceptor] =
          [...this.#accepting].find(([key]) => `${remote} ${purpose}`.startsWith(key)) ?? []
        if (acceptor === undefined) throw new BulkRefusedError(remote, purpose, 'no listener')
        const pair = createMemoryChannelPair({ opener: local, acceptor: remote, purpose })
        this.opened.push({ to: remote, pair })
        acceptor.enqueue(pair.acceptor)
        return pair.opener
      },
      accept: (prefix, { signal } = {}) => {
        const key = `${local} ${prefix}`
        const stream = new ReadableStream<BulkChannel>({
          start: (controller) => {
            this.#accepting.set(key, controller)
            signal?.addEventListener('abort', () => {
              if (this.#accepting.get(key) === controller) this.#accepting.delete(key)
              controller.error(signal.reason)
            })
          },
        })
        return stream as unknown as AsyncIterable<BulkChannel>
      },
    }
  }

  /** Returns the newest channel to a node. */
  lastTo(node: NodeId): MemoryChannelPair {
    const last = this.opened.findLast(({ to }) => to === node)
    if (last === undefined) throw new Error(`nobody has opened a channel to ${node}`)
    return last.pair
  }
}
