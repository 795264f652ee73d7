/** The public interface of the channels between the members of a network. */
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  Logger,
  MessageTransport,
  NodeId,
  Random,
  Startable,
} from '@mycelium/interface'
import type { ConnectionFailures } from '@mycelium/interface/net'
import type { ChannelInit, IdleKeepAliveRule } from './channel-config.ts'
import type { WebSocketsInit } from './link-listeners.ts'
import type { NodeKeys } from './link-peer.ts'
import type { LinkedChannel } from './linked-channel.ts'
import type { RendezvousPoint } from './rendezvous.ts'
import type { TlsCredentials, TlsEngine } from './tls-sockets.ts'

/** Identifies nodes and decides which may have links. */
export interface LinkTrust extends NodeKeys {
  /** Returns true if the node is a member with a currently valid certificate. */
  mayLink(node: NodeId): boolean
}

export interface NodeChannelsDeps {
  readonly clock: Clock
  readonly random: Random
  /** Carries introductions, and must reach only members. The provider takes over its handler. */
  readonly transport: MessageTransport
  readonly trust: LinkTrust
  readonly logger?: Logger
  /**
   * Returns those of this machine's addresses whose links carry messages only while no other works.
   * @default the addresses on Wi-Fi, tunnels and container bridges
   */
  readonly spareAmong?: (addresses: readonly string[]) => readonly string[]
  /** Learns of each node that gives a token, but whose addresses cannot be reached. */
  readonly failures?: ConnectionFailures
}

export interface NodeChannelsInit extends ChannelInit {
  /** The result of `certifyNodeKey`, or a delegate's key with a `delegateLinks` certificate. */
  readonly credentials: TlsCredentials
  /** The addresses to listen on, all with one port. Port 0 picks a free one. */
  readonly listen: { readonly hosts: readonly string[]; readonly port: number }
  /**
   * The ports to try, in order, if that of `listen` is taken. 0 picks a free one.
   * @default none
   */
  readonly fallbackPorts?: readonly number[]
  /**
   * Is asked every 5 s. The ports are closed while it returns false.
   * @default they stay open
   */
  readonly isListening?: () => boolean
  /** Hosts under which peers reach this node now. */
  readonly reachable: () => readonly string[]
  /**
   * The maximum number of direct links per channel, 1 to 16. As many again may go to the peer's
   * spare addresses.
   * @default 4
   */
  readonly linksMax?: number
  /**
   * The least number of direct links per channel, up to `linksMax`. If there are fewer paths, they
   * get several connections each, which a bonded interface can spread over its cables.
   * @default 1
   */
  readonly linksMin?: number
  /**
   * Returns the current source addresses, from which links go to each address of a peer. The
   * routing table decides the interface. If empty, the system chooses the address.
   *
   * @default none
   */
  readonly localAddresses?: () => readonly string[]
  /**
   * Returns the nodes through which to add relayed links.
   * @default none
   */
  readonly relays?: (remote: NodeId) => readonly NodeId[]
  /**
   * Returns the relays to which this end can connect, the best first. If no direct link works, a
   * channel uses one that both ends have. A provider that lists itself is such a relay.
   * @default none
   */
  readonly rendezvous?: () => readonly RendezvousPoint[]
  /**
   * Whether this node relays connections for others.
   * @default false
   */
  readonly isRelay?: boolean
  /**
   * The TLS implementation. The two interoperate.
   * @default 'native' where the addon loads
   */
  readonly engine?: TlsEngine
  /** Enables WebSocket links. Without it, peers that cannot connect directly need relays. */
  readonly webSockets?: WebSocketsInit
}

export interface NodeOpenOptions extends AbortOptions {
  /** Restricts the channel to the path with this name, as reported by `links()`. */
  readonly link?: string
}

/** Channels between members of a network. Listens between `start` and `stop`. */
export interface NodeChannels extends BulkChannelProvider, Startable {
  /** Where it listens; undefined before `start` and after `stop`. */
  readonly port: number | undefined
  /** The port for WebSocket links, if enabled. */
  readonly webSocketPort: number | undefined
  /** All channels that have not ended, both opened and accepted. */
  readonly channels: readonly LinkedChannel[]
  /** Opens a channel over every path to the peer. Rejects as BulkChannelProvider specifies. */
  open(remote: NodeId, purpose: string, options?: NodeOpenOptions): Promise<LinkedChannel>
  accept(prefix: string, options?: AbortOptions): AsyncIterable<LinkedChannel>
  /** Uses these credentials for new links. Existing links are unaffected. */
  renew(credentials: TlsCredentials): void
  /** Ends all channels, relays and tokens of a node at once, for example after a revocation. */
  drop(node: NodeId, reason: Error): void
  /** Sets the rule for all present and later channels. Set it again when its results change. */
  setIdleKeepAlive(rule: IdleKeepAliveRule): void
}
