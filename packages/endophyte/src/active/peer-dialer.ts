import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RECONNECT_MS } from '../constants.ts'

export interface PeerDialerDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** The purpose with which each channel is opened. */
  readonly purpose: string
  /** No attempt starts after this signal aborts. */
  readonly signal: AbortSignal
  isAttached(peer: NodeId): boolean
  /** Returns true if the peer must not be dialled until the next `redial`. */
  isExcluded(peer: NodeId): boolean
  /** Resolves when a channel may be opened. */
  mayOpen(): Promise<void>
  /** Attaches a new channel. Rejects if that is not possible now. */
  attach(channel: BulkChannel): Promise<void>
}

/** Keeps a channel to each peer, retrying until the peer is attached or removed. */
export class PeerDialer {
  readonly #deps: PeerDialerDeps
  readonly #dialing = new Set<NodeId>()
  #peers: readonly NodeId[]
  #isStarted = false

  constructor(deps: PeerDialerDeps, peers: readonly NodeId[]) {
    this.#deps = deps
    this.#peers = peers
  }

  /** Starts dialling. Call it once channels can be attached. */
  start(): void {
    this.#isStarted = true
    this.setPeers(this.#peers)
  }

  setPeers(peers: readonly NodeId[]): void {
    this.#peers = peers
    if (this.#isStarted) for (const peer of peers) this.redial(peer)
  }

  get peers(): readonly NodeId[] {
    return this.#peers
  }

  isPeer(node: NodeId): boolean {
    return this.#peers.includes(node)
  }

  /** Dials a peer unless that is in progress. Call it when a peer is lost. */
  redial(peer: NodeId): void {
    if (this.#dialing.has(peer)) return
    this.#dialing.add(peer)
    void this.#dial(peer)
  }

  async #dial(peer: NodeId): Promise<void> {
    const { channels, clock, purpose, signal, isAttached, isExcluded, mayOpen, attach } = this.#deps
    while (!signal.aborted && this.isPeer(peer) && !isAttached(peer) && !isExcluded(peer)) {
      let channel: BulkChannel | undefined
      try {
        await mayOpen()
        channel = await channels.open(peer, purpose, { signal })
        await attach(channel)
      } catch (error) {
        channel?.abort(errorOf(error))
        // The peer is unreachable or not ready yet, so retry.
        await pause(RECONNECT_MS, signal, clock)
      }
    }
    // This is in the same turn as the last check, so that a loss right after it starts a new dial.
    this.#dialing.delete(peer)
  }
}
