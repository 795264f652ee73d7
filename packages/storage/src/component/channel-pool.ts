import type { BulkChannel, NodeId } from '@mycelium/interface'

/** How long a channel stays open for the next check, which is due every few seconds. */
const KEEP_MS = 10_000
/** `status` lists the volumes twice at once, and each list may have two requests to one node. */
const CHANNELS_PER_NODE_MAX = 4

export interface Connection {
  readonly channel: BulkChannel
  readonly messages: ReturnType<BulkChannel['receive']>
}

/**
 * Keeps unused channels for later requests. A new one costs a TLS handshake, and buffers so large
 * that a few of them cause a full garbage collection.
 */
export class ChannelPool {
  /** The unused connections, oldest first, each with the timer that closes it. */
  readonly #unused = new Map<Connection, NodeJS.Timeout>()

  /** Takes the open channel that was used last, so that surplus ones expire. */
  take(node: NodeId): Connection | undefined {
    for (const one of this.#unusedOf(node)) if (one.channel.state !== 'open') this.#close(one)
    const last = this.#unusedOf(node).at(-1)
    if (last) this.#remove(last)
    return last
  }

  /** Keeps a channel, or closes it if its node has enough. */
  keep(one: Connection): void {
    if (this.#unusedOf(one.channel.remote).length >= CHANNELS_PER_NODE_MAX) this.#close(one)
    else this.#unused.set(one, setTimeout(() => this.#close(one), KEEP_MS).unref())
  }

  /** Closes the unused channels of one node, or of all. */
  clear(node?: NodeId): void {
    for (const one of node ? this.#unusedOf(node) : this.#unused.keys()) this.#close(one)
  }

  #unusedOf(node: NodeId): Connection[] {
    return [...this.#unused.keys()].filter(({ channel }) => channel.remote === node)
  }

  #remove(one: Connection): void {
    clearTimeout(this.#unused.get(one))
    this.#unused.delete(one)
  }

  #close(one: Connection): void {
    this.#remove(one)
    one.channel.abort(new Error('the channel is no longer needed'))
  }
}
