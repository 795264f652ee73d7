import type { Libp2p } from '@libp2p/interface'
import type {
  AbortOptions,
  Clock,
  Logger,
  NodeId,
  Random,
  Startable,
  TypedEvents,
} from '@mycelium/interface'
import type { KnownPeer } from './config.ts'
import type { LinkLimit } from './core/link-demand.ts'
import type { PeerClock } from './peer-clocks.ts'
import type { TransportInit } from './transport-config.ts'
import type { FabricTransport } from './transport.ts'
import type { TwinsFound } from './duplicate-identity.ts'

/** A fabric's dependencies. The defaults are the system's clock and CSPRNG, and no logging. */
export interface FabricDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
}

export interface FabricEvents {
  'peer:up': { readonly peer: NodeId }
  'peer:down': { readonly peer: NodeId }
  /** A connected peer announced its listen addresses. Store them for the next start. */
  'peer:addresses': KnownPeer
  /** Two machines run with the key of a peer, or of this node. */
  twins: TwinsFound
}

/** What is known of a connected peer. */
export interface PeerView {
  readonly peer: NodeId
  /** The median round-trip time of recent heartbeats, absent before the first. */
  readonly roundTripMs?: number
  /** The remote multiaddr of the connection. */
  readonly address: string
  readonly isOutbound: boolean
  readonly isRelayed: boolean
  /** True if the peer did not answer {@link Fabric.checkPeers}, and has sent nothing since. */
  readonly isSilent?: boolean
}

/** A node's connections to its peers. It can be started and stopped only once. */
export interface Fabric extends TypedEvents<FabricEvents>, Startable {
  readonly nodeId: NodeId
  /** Addresses that peers can dial, with `/p2p/<id>`; empty while not started. */
  readonly addresses: readonly string[]
  /** Connected peers. */
  readonly peers: readonly PeerView[]
  /** Known peers, which are dialled until they are connected, or forgotten. */
  readonly known: readonly KnownPeer[]
  /** The peers that have no link because of {@link limitLinks}, and get one when it is needed. */
  readonly onDemand?: readonly KnownPeer[]
  /** The clock offsets of connected peers, and of reachable known peers whose handshakes fail. */
  readonly clocks: readonly PeerClock[]
  /** The libp2p host. @throws {TypeError} not started */
  readonly libp2p: Libp2p
  /**
   * Creates a transport for the protocol `/mycelium/<name>/<version>`. Call it once per name, at
   * any time before `stop`.
   *
   * @throws {TypeError} the name is taken or malformed
   * @throws {RangeError} a value in `init` is out of bounds
   */
  transport(name: string, init?: TransportInit): FabricTransport
  /**
   * Keeps a connection to this peer from now on, and replaces its earlier addresses.
   *
   * @throws {TypeError} an address is invalid
   * @throws {RangeError} there are more than 16 addresses
   */
  learn(peer: NodeId, addresses: readonly string[]): void
  /**
   * Dials only the peers that the limit names, or all known peers again if it is `undefined`. A
   * message to another live peer waits while a link is opened, and such a link is closed after 30 s
   * without a message. Links that peers open are always accepted.
   */
  limitLinks?(limit: LinkLimit | undefined): void
  /**
   * Keeps this node reachable through a relay that is no member, or no longer if it is `undefined`.
   * Relays among the members need no such call.
   *
   * @throws {TypeError} it is not started or lacks `outsideRelays`, or an address is invalid
   */
  useOutsideRelay?(relay: KnownPeer | undefined): void
  /**
   * Connects to one multiaddr, as a join does. A relayed one gets more time than libp2p gives it.
   * Rejects with a `TypeError` if the fabric is not started.
   */
  dialAddress?(address: string, options?: AbortOptions): Promise<unknown>
  /**
   * Closes the ports of `listen` with the connections that they accepted, and ends `quietMdns`, or
   * opens them again. The fabric still dials. It does nothing before `start`. Rejects with libp2p's
   * error if a port is taken, and may then be called again.
   */
  setListening?(isListening: boolean): Promise<void>
  /** Stops dialling the peer. An existing connection stays open. */
  forget(peer: NodeId): void
  /**
   * Synchronously cuts all connections to the peer, forgets it and blocks it until {@link readmit}
   * or the end of this process. Use `mayConnect` to block a peer for longer.
   */
  drop(peer: NodeId, reason: string): void
  readmit(peer: NodeId): void
  /** Retries every known peer soon. Call it when this machine's network has changed. */
  hurry(): void
  /** Returns true if the peer is connected or is one of {@link onDemand}, in constant time. */
  isReachable?(peer: NodeId): boolean
  /**
   * Pings connected peers now, by default all, and returns those that do not answer within 1.5 s.
   * Their connections stay open until the heartbeats fail too.
   */
  checkPeers?(peers?: readonly NodeId[]): Promise<readonly NodeId[]>
  roundTripMs(peer: NodeId): number | undefined
  /** Pings a peer once. Returns `undefined` if it has no connection, or does not answer. */
  measureRoundTripMs?(peer: NodeId): Promise<number | undefined>
  /**
   * Reads a peer's clock without a full connection, in at most 5 s. Returns `undefined` if the peer
   * does not answer at a plain TCP address, or this fabric is not started or has no TLS.
   */
  compareClock(known: KnownPeer, options?: AbortOptions): Promise<PeerClock | undefined>
}

/** A fabric inside an existing libp2p host, with which it starts and stops. */
export type FabricService = Omit<
  Fabric,
  keyof Startable | 'libp2p' | 'useOutsideRelay' | 'dialAddress' | 'setListening'
>

export interface OutsideRelayInit {
  /** The relay's Ed25519 key: 32 bytes of seed, and then the public key. */
  readonly privateKey: Uint8Array
  /** The multiaddrs to listen on. */
  readonly listen: readonly string[]
  /** Returns true for the nodes that may be reachable through it. Anyone may call those. */
  readonly mayReserve: (node: NodeId) => boolean
}

/** A running relay that is no member. */
export interface OutsideRelay extends AsyncDisposable {
  /** The multiaddrs that it listens on. */
  readonly addresses: readonly string[]
  /** Returns true if the node is connected, and reachable through the relay. */
  hasReservation(node: NodeId): boolean
}
