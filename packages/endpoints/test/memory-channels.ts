import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { BulkRefusedError, BulkUnreachableError } from '@mycelium/interface'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'

/** Connects nodes in this process by in-memory channels, into which a test can inject faults. */
export class MemoryNetwork {
  readonly #accepting = new Map<string, (channel: BulkChannel) => void>()
  readonly #dead = new Set<NodeId>()
  /** Every channel that was opened, newest last, with the node that accepted it. */
  readonly pairs: { readonly to: NodeId; readonly pair: MemoryChannelPair }[] = []
  /** The buffer size of each channel. */
  bufferBytesMax: number = 2 ** 20

  provider(local: NodeId): BulkChannelProvider {
    return {
      open: async (remote, purpose) => {
        if (this.#dead.has(remote)) throw new BulkUnreachableError(remote, 'it is dead')
        const entry = [...this.#accepting].find(([key]) => `${remote} ${purpose}`.startsWith(key))
        if (entry === undefined) throw new BulkRefusedError(remote, purpose, 'no listener')
        const { bufferBytesMax } = this
        const pair = createMemoryChannelPair({
          opener: local,
          acceptor: remote,
          purpose,
          bufferBytesMax,
        })
        this.pairs.push({ to: remote, pair })
        entry[1](pair.acceptor)
        await Promise.resolve()
        return pair.opener
      },
      accept: (prefix, { signal } = {}) => {
        const stream = new ReadableStream<BulkChannel>({
          start: (controller) => {
            const key = `${local} ${prefix}`
            this.#accepting.set(key, (channel) => controller.enqueue(channel))
            signal?.addEventListener('abort', () => {
              this.#accepting.delete(key)
              controller.error(signal.reason)
            })
          },
        })
        return stream as unknown as AsyncIterable<BulkChannel>
      },
    }
  }

  /** Simulates a crash: the node's channels are lost, and it becomes unreachable. */
  kill(node: NodeId): void {
    this.#dead.add(node)
    for (const { to, pair } of this.pairs) if (to === node) pair.lose()
  }

  /** Makes a node reachable again. */
  restart(node: NodeId): void {
    this.#dead.delete(node)
  }
}
