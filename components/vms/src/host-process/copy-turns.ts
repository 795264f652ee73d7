import type { AbortOptions, BulkChannelProvider, NodeId } from '@mycelium/interface'
import type { HostSetup } from '../host-protocol/host-wire.ts'
import { partsOf } from '../host-protocol/purposes.ts'
import type { HostTurns } from './host-turns.ts'

/**
 * Makes an active host wait for a turn before it dials a standby that needs a whole copy of the
 * memory. A standby that only lost its channel needs few pages, and is dialled at once.
 */
export class CopyTurns {
  readonly #turns: Pick<HostTurns, 'take'>
  /** The peers that have had their turn, or needed none, since they were last unreachable. */
  readonly #admitted = new Set<NodeId>()
  readonly #held = new Map<NodeId, Disposable>()
  #connected: readonly NodeId[] = []

  constructor(turns: Pick<HostTurns, 'take'>) {
    this.#turns = turns
  }

  /** Returns channels whose `open` waits for the turn, unless clients wait for the copy. */
  over(channels: BulkChannelProvider, unprotected: HostSetup['unprotected']): BulkChannelProvider {
    if (unprotected === 'hold') return channels
    return {
      accept: (...args) => channels.accept(...args),
      open: async (peer, purpose, options) => {
        // A check of a standby copies nothing, and must not wait.
        if (partsOf(purpose).what !== 'checks') await this.#await(peer, options)
        return await channels.open(peer, purpose, options)
      },
    }
  }

  /** Sets the peers whose machines are reachable. */
  setConnected(nodes: readonly NodeId[]): void {
    this.#connected = nodes
    for (const peer of this.#admitted) {
      if (nodes.includes(peer)) continue
      this.#admitted.delete(peer)
      this.#release(peer)
    }
  }

  /** Records a takeover or a move to this host, after which the other hosts need no turn. */
  tookOver(): void {
    for (const peer of this.#connected) this.#admitted.add(peer)
  }

  /** Ends all turns, because the guest has moved away. */
  left(): void {
    for (const peer of this.#held.keys()) this.#release(peer)
  }

  /** Ends the turns of the standbys that are in sync. */
  inSync(peers: readonly NodeId[]): void {
    for (const peer of peers) this.#release(peer)
  }

  async #await(peer: NodeId, { signal = new AbortController().signal }: AbortOptions = {}) {
    // An attempt to dial an unreachable machine fails at once, and would waste the turn.
    if (this.#admitted.has(peer) || !this.#connected.includes(peer)) return
    this.#held.set(peer, await this.#turns.take('copy', signal))
    this.#admitted.add(peer)
    this.setConnected(this.#connected)
  }

  #release(peer: NodeId): void {
    this.#held.get(peer)?.[Symbol.dispose]()
    this.#held.delete(peer)
  }
}
