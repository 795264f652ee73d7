import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { SESSION_MS } from './constants.ts'
import { decodeEnvelope } from './core/envelope.ts'
import type { ProvenPeer } from './core/handshake.ts'
import { nodeIdOf } from './core/ids.ts'
import type { UnixSeconds } from './core/model.ts'
import type { NetworkState } from './core/network-state.ts'
import { signsAlone } from './core/renewal.ts'

/** A peer's proof of membership, which covers all connections to that node. */
export interface Session {
  readonly node: NodeId
  readonly peer: ProvenPeer
  readonly address: string
  readonly provenAt: MonotonicMs
  /** The time by which the peer must re-authenticate. */
  readonly endsAt: MonotonicMs
}

interface Presented extends Pick<ProvenPeer, 'certificate' | 'envelope'> {
  readonly signers: readonly Uint8Array[]
}

/** The latest session of each peer. The host's connection limit bounds their number. */
export class Sessions {
  readonly #clock: Clock
  readonly #byNode = new Map<NodeId, Session>()
  /** The last certificate of each member. It outlasts the session, as the member's links do. */
  readonly #presented = new Map<NodeId, Presented>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  prove(peer: ProvenPeer, address: string): Session {
    const node = nodeIdOf(peer.publicKey)
    const provenAt = this.#clock.now()
    const session = { node, peer, address, provenAt, endsAt: provenAt + SESSION_MS }
    this.#byNode.set(node, session)
    const { certificate, envelope } = peer
    const signers = decodeEnvelope(envelope).signatures.map(({ publicKey }) => publicKey)
    this.#presented.set(node, { certificate, envelope, signers })
    return session
  }

  /** Returns true if a node needs a token, because a signer of its certificate is compromised. */
  isLockedOut(node: NodeId, state: NetworkState, now: UnixSeconds): boolean {
    const last = this.#presented.get(node)
    if (!last?.signers.some((key) => state.isNodeCompromised?.(key))) return false
    if (signsAlone({ own: last.certificate, state })) return false
    const verdict = state.checkCertificate(last.envelope, last.certificate.subject, now)
    return 'refused' in verdict && verdict.refused === 'certificate-invalid'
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
