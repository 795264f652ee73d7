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
import type { PeerClock } from './peer-clocks.ts'
import type { TransportInit } from './transport-config.ts'
import type { FabricTransport } from './transport.ts'
import type { TwinsFound } from './duplicate-identity.ts'

/** Where they are left out: the system's clock and CSPRNG, and no log. */
export interface FabricDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
}

export interface FabricEvents {
  'peer:up': { readonly peer: NodeId }
  'peer:down': { readonly peer: NodeId }
  /** A connected peer told where it listens: worth keeping for the next start. */
  'peer:addresses': KnownPeer
  /** Two machines run with the key of a peer, or of this node. */
  twins: TwinsFound
}

/** What is known of a connected peer. */
export interface PeerView {
  readonly peer: NodeId
  /** Median of the last heartbeats; absent before the first. */
  readonly roundTripMs?: number
  /** Where the connection leads: a multiaddr. */
  readonly address: string
  readonly isOutbound: boolean
  readonly isRelayed: boolean
}

/** A node among its peers. One life: `start`, then `stop`. */
export interface Fabric extends TypedEvents<FabricEvents>, Startable {
  readonly nodeId: NodeId
  /** Addresses that peers can dial, with `/p2p/<id>`; empty while not started. */
  readonly addresses: readonly string[]
  /** Connected peers. */
  readonly peers: readonly PeerView[]
  /** Known peers, which are dialled until they are connected, or forgotten. */
  readonly known: readonly KnownPeer[]
  /** Of connected peers, and of known ones that take calls whose handshakes fail. */
  readonly clocks: readonly PeerClock[]
  /** The libp2p host. @throws {TypeError} not started */
  readonly libp2p: Libp2p
  /**
   * A transport for messages of the protocol `/mycelium/<name>/<version>`. One for each name, any
   * time before `stop`.
   *
   * @throws {TypeError} the name is taken, or malformed. @throws {RangeError} a bound of `init`
   */
  transport(name: string, init?: TransportInit): FabricTransport
  /**
   * Keeps a connection to this peer from now on. Replaces the addresses told before.
   *
   * @throws {TypeError} an address is none. @throws {RangeError} more than 16
   */
  learn(peer: NodeId, addresses: readonly string[]): void
  /** No longer dials the peer; a connection stays. */
  forget(peer: NodeId): void
  /**
   * Cuts all connections of the peer before it returns, forgets it and keeps it out, until
   * {@link readmit} or the end of this process: what must stay out longer is up to `mayConnect`.
   */
  drop(peer: NodeId, reason: string): void
  readmit(peer: NodeId): void
  /** The network of this machine changed: tries every known peer again, soon. */
  hurry(): void
  roundTripMs(peer: NodeId): number | undefined
  /**
   * Asks a peer for its time without connecting to it, for at most 5 s. `undefined`: it does not
   * answer at an address of plain TCP, or this fabric is not started, or has no TLS.
   */
  compareClock(known: KnownPeer, options?: AbortOptions): Promise<PeerClock | undefined>
}

/** A fabric in a host of somebody else, with which it starts and stops. */
export type FabricService = Omit<Fabric, keyof Startable | 'libp2p'>
