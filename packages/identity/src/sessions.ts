import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { SESSION_MS } from './constants.ts'
import type { ProvenPeer } from './core/handshake.ts'
import { nodeIdOf } from './core/ids.ts'

/** A peer's proof of membership, which covers all connections to that node. */
export interface Session {
  readonly node: NodeId
  readonly peer: ProvenPeer
  readonly address: string
  readonly provenAt: MonotonicMs
  /** The time by which the peer must re-authenticate. */
  readonly endsAt: MonotonicMs
}

/** The latest session of each peer. The host's connection limit bounds their number. */
export class Sessions {
  readonly #clock: Clock
  readonly #byNode = new Map<NodeId, Session>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  prove(peer: ProvenPeer, address: string): Session {
    const node = nodeIdOf(peer.publicKey)
    const provenAt = this.#clock.now()
    const session = { node, peer, address, provenAt, endsAt: provenAt + SESSION_MS }
    this.#byNode.set(node, session)
    return session
  }

  get(node: NodeId): Session | undefined {
    return this.#byNode.get(node)
  }

  /** Returns a copy, because sessions may change while the caller iterates. */
  all(): readonly Session[] {
    return [...this.#byNode.values()]
  }

  end(node: NodeId): void {
    this.#byNode.delete(node)
  }
}
