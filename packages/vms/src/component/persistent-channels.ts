import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** After a channel that ended, or that did not open. */
const REDIAL_MS = 250

export interface PersistentChannelsInit {
  readonly purpose: string
  /** Uses a channel as long as it lasts. What it rejects with ends the channel. */
  readonly serve: (channel: BulkChannel) => Promise<void>
}

/** One channel to each of some nodes, opened again whenever it has ended. */
export class PersistentChannels implements AsyncDisposable {
  readonly #deps: { readonly clock: Clock; readonly channels: BulkChannelProvider }
  readonly #init: PersistentChannelsInit
  readonly #ends = new Map<NodeId, AbortController>()
  readonly #dialing = new Set<Promise<void>>()

  constructor(
    deps: { readonly clock: Clock; readonly channels: BulkChannelProvider },
    init: PersistentChannelsInit,
  ) {
    this.#deps = deps
    this.#init = init
  }

  /** To these from now on, and to no others. */
  setNodes(nodes: readonly NodeId[]): void {
    for (const [node, end] of this.#ends) {
      if (nodes.includes(node)) continue
      this.#ends.delete(node)
      end.abort(new Error('nothing is wanted of it any more'))
    }
    for (const node of nodes) {
      if (this.#ends.has(node)) continue
      const end = new AbortController()
      this.#ends.set(node, end)
      const dialing = this.#dial(node, end.signal)
      this.#dialing.add(dialing)
      void dialing.then(() => this.#dialing.delete(dialing))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.setNodes([])
    await Promise.all(this.#dialing)
  }

  async #dial(node: NodeId, signal: AbortSignal): Promise<void> {
    const { channels, clock } = this.#deps
    while (!signal.aborted) {
      try {
        await this.#serve(await channels.open(node, this.#init.purpose, { signal }), signal)
      } catch {
        // Not reachable, or gone: it is asked again, as long as it is wanted.
      }
      await pause(REDIAL_MS, signal, clock)
    }
  }

  async #serve(channel: BulkChannel, signal: AbortSignal): Promise<void> {
    const end = (): void => channel.abort(signal.reason as Error)
    signal.addEventListener('abort', end)
    try {
      signal.throwIfAborted()
      await this.#init.serve(channel)
    } catch (error) {
      channel.abort(error as Error)
    } finally {
      signal.removeEventListener('abort', end)
    }
  }
}
