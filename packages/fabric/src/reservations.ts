import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import type { Connection, IdentifyResult, Libp2p, PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Ping } from '@libp2p/ping'
import { multiaddr } from '@multiformats/multiaddr'
import type { Clock, Logger, NodeId } from '@mycelium/interface'
import { isBehindRouter } from '@mycelium/interface/net'
import { pause } from '@mycelium/interface/system'
import { dialableAddresses, hostOf } from './addresses.ts'
import type { KnownPeer } from './config.ts'
import { DIAL_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

/** The most members at which a node is reachable. Each takes one of its 16 addresses. */
const MEMBER_RELAYS_MAX = 3
/** How long a member that has refused a reservation is passed over. */
const REFUSED_MS = 10_000
/** How often the reservation at an outside relay is checked, and made again if it is gone. */
const OUTSIDE_POLL_MS = 1_000
/** How often an outside relay is pinged, which also keeps a router's mapping alive. */
const OUTSIDE_PING_MS = 10_000

/** The part of libp2p's relay transport that makes reservations and renews them. */
export interface ReservationStore {
  addRelay(relay: PeerId, type: 'configured'): Promise<unknown>
  hasReservation(relay: PeerId): boolean
}

export interface ReservationsDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly host: Libp2p<{ ping: Ping }>
  readonly store: ReservationStore
}

interface Candidate {
  readonly connection: Connection
  /** True if the relay sees another address than this machine has, so that NAT lies between. */
  readonly isTranslated: boolean
  state: 'unused' | 'asked' | 'refused'
}

/**
 * Keeps this node reachable through relays (ADR 152). A member is a candidate if this node has
 * dialled it through a router, because connections in the other direction may then be impossible.
 */
export class Reservations implements Disposable {
  readonly #deps: ReservationsDeps
  readonly #candidates = new Map<NodeId, Candidate>()
  readonly #stopped = new AbortController()
  #outside: { readonly relay: KnownPeer; readonly ended: AbortController } | undefined

  constructor(deps: ReservationsDeps) {
    this.#deps = deps
  }

  /**
   * The addresses of this node behind its relays. That of an outside relay stays while the relay is
   * down, since it may be the only way by which members could learn it again.
   */
  get addresses(): string[] {
    const { host, store } = this.#deps
    const members = this.#chosen
      .filter(({ connection }) => store.hasReservation(connection.remotePeer))
      .map(({ connection: { remotePeer, remoteAddr } }) => ({
        peer: remotePeer.toString() as NodeId,
        addresses: [remoteAddr.toString()],
      }))
    return [...(this.#outside ? [this.#outside.relay] : []), ...members]
      .flatMap(({ peer, addresses }) => dialableAddresses(peer, addresses))
      .map((address) => `${address}/p2p-circuit/p2p/${host.peerId.toString()}`)
  }

  /** Considers a member that has told its protocols. */
  identified({ connection, protocols, observedAddr }: IdentifyResult): void {
    const peer = connection.remotePeer.toString() as NodeId
    const isDialled = connection.direct && connection.direction === 'outbound'
    if (!isDialled || !protocols.includes(RELAY_V2_HOP_CODEC)) return
    if (connection.status !== 'open' || this.#candidates.get(peer)?.connection === connection)
      return
    if (!isBehindRouter(hostOf(connection.remoteAddr.toString()))) return
    const isTranslated = observedAddr !== undefined && isBehindRouter(hostOf(String(observedAddr)))
    const candidate: Candidate = { connection, isTranslated, state: 'unused' }
    this.#candidates.set(peer, candidate)
    connection.addEventListener('close', () => {
      if (this.#candidates.get(peer) === candidate) this.#candidates.delete(peer)
      this.#reserve()
    })
    this.#reserve()
  }

  isOutside(relay: string): boolean {
    return this.#outside?.relay.peer === relay
  }

  /** Replaces the relay that is no member. */
  useOutside(relay: KnownPeer | undefined): void {
    if (JSON.stringify(relay) === JSON.stringify(this.#outside?.relay)) return
    this.#outside?.ended.abort()
    this.#outside = relay && { relay, ended: new AbortController() }
    if (this.#outside === undefined) return
    const signal = AbortSignal.any([this.#outside.ended.signal, this.#stopped.signal])
    void this.#keepOutside(this.#outside.relay, signal)
  }

  [Symbol.dispose](): void {
    this.#stopped.abort()
  }

  /** All nodes sort alike, so that they tend to choose the same relays. */
  get #chosen(): Candidate[] {
    return [...this.#candidates]
      .filter(([, { state }]) => state !== 'refused')
      .sort(([a, one], [b, other]) => +other.isTranslated - +one.isTranslated || (a < b ? -1 : 1))
      .slice(0, MEMBER_RELAYS_MAX)
      .map(([, candidate]) => candidate)
  }

  #reserve(): void {
    if (this.#stopped.signal.aborted) return
    for (const one of this.#chosen) if (one.state === 'unused') void this.#ask(one)
  }

  /** Never rejects. */
  async #ask(candidate: Candidate): Promise<void> {
    const { clock, logger, store } = this.#deps
    const { remotePeer } = candidate.connection
    const relay = remotePeer.toString()
    candidate.state = 'asked'
    try {
      await store.addRelay(remotePeer, 'configured')
      logger.log('info', 'relay reserved', { relay })
    } catch (error) {
      logger.log('debug', 'relay not reserved', { relay, error: String(error) })
      candidate.state = 'refused'
      this.#reserve()
      await pause(REFUSED_MS, this.#stopped.signal, clock)
      candidate.state = 'unused'
      this.#reserve()
    }
  }

  /** Never rejects. */
  async #keepOutside({ peer, addresses }: KnownPeer, signal: AbortSignal): Promise<void> {
    const { clock, logger, host, store } = this.#deps
    const relay = peerIdFromString(peer)
    const cut = (error: Error): void =>
      host.getConnections(relay).forEach((one) => one.abort(error))
    const ping = async (): Promise<void> => {
      using deadline = new Deadline(clock, DIAL_TIMEOUT_MS)
      const options = { signal: AbortSignal.any([signal, deadline.signal]) }
      const dialable = dialableAddresses(peer, addresses).map((one) => multiaddr(one))
      await host.dial(dialable, options)
      await host.services.ping.ping(relay, options).catch((cause: unknown) => {
        cut(new Error('the relay does not answer', { cause }))
        throw cause
      })
    }
    for (let pingAt = 0; !signal.aborted; await pause(OUTSIDE_POLL_MS, signal, clock)) {
      if (store.hasReservation(relay) && clock.now() < pingAt) continue
      try {
        await ping()
        pingAt = clock.now() + OUTSIDE_PING_MS
        if (store.hasReservation(relay)) continue
        await store.addRelay(relay, 'configured')
        logger.log('info', 'relay reserved', { relay: peer })
      } catch (error) {
        logger.log('debug', 'relay not reserved', { relay: peer, error: String(error) })
      }
    }
    cut(new Error('the relay is no longer used'))
  }
}
