import { addAbortListener } from 'node:events'
import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** The delay before a channel that ended or failed to open is opened again. */
const REDIAL_MS = 250
/**
 * The delay grows to a tenth of the time for which a channel has been failing, since each attempt
 * loads two daemons that may be late already. It stays far below the duration of a lease.
 */
const BACKOFF = { share: 0.1, msMax: 900 } as const
/** A channel that ends sooner counts as a failed attempt. */
const LASTED_MS_MIN = 5_000

export interface PersistentChannelsInit {
  readonly purpose: string
  /** Uses a channel for as long as it lasts. A rejection aborts the channel. */
  readonly serve: (channel: BulkChannel) => Promise<void>
}

/** Keeps one channel open to each node of a set, and reopens it whenever it ends. */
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

  /** Replaces the set of nodes. */
  setNodes(nodes: readonly NodeId[]): void {
    for (const [node, end] of this.#ends) {
      if (nodes.includes(node)) continue
      this.#ends.delete(node)
      end.abort(new Error('the channel is no longer needed'))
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
    let failingSince = clock.now()
    while (!signal.aborted) {
      try {
        const channel = await channels.open(node, this.#init.purpose, { signal })
        const openedAt = clock.now()
        await this.#serve(channel, signal)
        if (clock.now() - openedAt >= LASTED_MS_MIN) failingSince = clock.now()
      } catch {
        // The node is unreachable or gone. The loop retries while it is in the set.
      }
      const backoffMs = Math.min(BACKOFF.msMax, BACKOFF.share * (clock.now() - failingSince))
      await pause(Math.max(REDIAL_MS, backoffMs), signal, clock)
    }
  }

  async #serve(channel: BulkChannel, signal: AbortSignal): Promise<void> {
    using _ = addAbortListener(signal, () => channel.abort(signal.reason as Error))
    try {
      signal.throwIfAborted()
      await this.#init.serve(channel)
    } catch (error) {
      channel.abort(error as Error)
    }
  }
}
