import type { PrivateKey } from '@libp2p/interface'
import type { MulticastDNSInit } from '@libp2p/mdns'
import { multiaddr } from '@multiformats/multiaddr'
import type { NodeType } from '@mycelium/identity'
import { checkRange, type NodeId } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import type { Libp2pInit } from 'libp2p'
import {
  ADDRESS_CHARS_MAX,
  ADDRESSES_MAX,
  CONNECTIONS_PER_PEER_MAX,
  DELAY_MS_MIN,
  DIALS_MAX,
  DISCOVERED_DELAY_MS_MAX,
  DISCOVERED_MAX,
  LINGER_MS,
  MISSES_MAX,
  PEERS_MAX,
  PING_TIMEOUT_MS,
  ROUND_TRIPS_MAX,
  STABLE_MS,
} from './constants.ts'
import type { ConnectionTableConfig } from './connection-table.ts'
import type { ReconnectConfig } from './core/reconnect.ts'
import { NODE_PRESETS } from './node-type.ts'

/** A peer and its addresses: multiaddrs as text, with or without `/p2p/<its id>` at the end. */
export interface KnownPeer {
  readonly peer: NodeId
  readonly addresses: readonly string[]
}

export interface FabricInit {
  /** The node's Ed25519 key, from which its ID is derived. */
  readonly privateKey: PrivateKey
  /**
   * The node type, which selects the defaults below.
   * @default 'sclerotium-dedicated'
   */
  readonly nodeType?: NodeType
  /**
   * The encrypters that authenticate a new connection before any protocol runs.
   * @default [tls()], which proves the peer's ID but not its membership
   */
  readonly connectionEncrypters?: Libp2pInit['connectionEncrypters']
  /**
   * The multiaddrs to listen on.
   * @default a free port on every IPv4 and IPv6 address; none for a client node (`hypha`)
   */
  readonly listen?: readonly string[]
  /** The addresses to announce instead of the listen addresses, behind NAT or in containers. */
  readonly announce?: readonly string[]
  /** The peers to dial from the start. */
  readonly peers?: readonly KnownPeer[]
  /**
   * The connection gate, called synchronously at every stage of a connection. It should allow the
   * members that are not revoked.
   * @default every peer that the encrypter accepts
   */
  readonly mayConnect?: (peer: NodeId) => boolean
  /**
   * Discovers peers on the LAN. `true` uses libp2p's usual port and name.
   * @default false
   */
  readonly mdns?: boolean | MulticastDNSInit
  /**
   * Discovers the members of one network on the LAN, by a form of mDNS that is silent while they
   * are connected. `network` is the network's ID, or any text that only its members use. A fabric
   * that listens only on loopback ignores this option.
   * @default none
   */
  readonly quietMdns?: { readonly network: string }
  /**
   * Whether to relay connections between members.
   * @default by node type
   */
  readonly relay?: boolean
  /**
   * Whether to dial through relays that are no members, as `startOutsideRelay` makes them. No
   * protocol of the host answers such a relay, but its connections appear in libp2p's events.
   * @default false
   */
  readonly outsideRelays?: boolean
  /** Further libp2p services, by name. */
  readonly services?: NonNullable<Libp2pInit['services']>
  /**
   * The heartbeat interval per peer, 100..600_000 ms.
   * @default by node type
   */
  readonly heartbeatMs?: number
  /**
   * The timeout of a heartbeat, 100..600_000 ms.
   * @default 5_000
   */
  readonly pingTimeoutMs?: number
  /** Longest delay between dials of a peer, 250..3_600_000 ms. @default by node type */
  readonly dialDelayMsMax?: number
}

/** The resolved configuration of a fabric. */
export interface FabricConfig {
  readonly privateKey: PrivateKey
  readonly nodeType: NodeType
  readonly connectionEncrypters: Libp2pInit['connectionEncrypters']
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly peers: readonly KnownPeer[]
  readonly mayConnect: (peer: NodeId) => boolean
  readonly mdns: MulticastDNSInit | undefined
  readonly quietMdns: FabricInit['quietMdns']
  readonly isRelay: boolean
  readonly usesOutsideRelays: boolean
  readonly services: NonNullable<Libp2pInit['services']>
  readonly reconnect: ReconnectConfig
  readonly links: ConnectionTableConfig
}

/** The part of the configuration that does not concern the libp2p host. */
export type MeshConfig = Pick<
  FabricConfig,
  'privateKey' | 'peers' | 'mayConnect' | 'reconnect' | 'links'
>

/**
 * Applies the defaults to `init` and validates it.
 * @throws {RangeError} a value is out of bounds
 * @throws {TypeError} an address is invalid
 */
export function resolveConfig(init: FabricInit): FabricConfig {
  if (init.privateKey.type !== 'Ed25519') {
    throw new TypeError(`privateKey must be Ed25519, got ${init.privateKey.type}`)
  }
  const nodeType = init.nodeType ?? 'sclerotium-dedicated'
  if (!Object.hasOwn(NODE_PRESETS, nodeType)) {
    const types = Object.keys(NODE_PRESETS).join(', ')
    throw new TypeError(`nodeType must be one of ${types}, got ${nodeType}`)
  }
  const preset = NODE_PRESETS[nodeType]
  const heartbeatMs = init.heartbeatMs ?? preset.heartbeatMs
  const pingTimeoutMs = init.pingTimeoutMs ?? PING_TIMEOUT_MS
  const delayMsMax = init.dialDelayMsMax ?? preset.dialDelayMsMax
  checkRange('heartbeatMs', heartbeatMs, [100, 600_000])
  checkRange('pingTimeoutMs', pingTimeoutMs, [100, 600_000])
  checkRange('dialDelayMsMax', delayMsMax, [DELAY_MS_MIN, 3_600_000])
  const listen = init.listen ?? preset.listen
  const announce = init.announce ?? []
  checkAddresses('listen', listen)
  checkAddresses('announce', announce)
  for (const peer of init.peers ?? []) {
    checkType('each of peers', peer, 'object')
    checkAddresses('peers', peer.addresses)
  }
  const { mdns = false } = init
  return Object.freeze({
    privateKey: init.privateKey,
    nodeType,
    connectionEncrypters: init.connectionEncrypters,
    listen,
    announce,
    peers: init.peers ?? [],
    mayConnect: init.mayConnect ?? ((): boolean => true),
    mdns: mdns === false ? undefined : mdns === true ? {} : mdns,
    quietMdns: init.quietMdns,
    isRelay: init.relay ?? preset.isRelay,
    usesOutsideRelays: init.outsideRelays ?? false,
    services: init.services ?? {},
    reconnect: {
      peersMax: PEERS_MAX,
      discoveredMax: DISCOVERED_MAX,
      addressesMax: ADDRESSES_MAX,
      dialsMax: DIALS_MAX,
      delayMsMin: DELAY_MS_MIN,
      delayMsMax,
      discoveredDelayMsMax: Math.max(DISCOVERED_DELAY_MS_MAX, delayMsMax),
      stableMs: STABLE_MS,
    },
    links: {
      heartbeatMs,
      pingTimeoutMs,
      missesMax: MISSES_MAX,
      roundTripsMax: ROUND_TRIPS_MAX,
      lingerMs: LINGER_MS,
      connectionsPerPeerMax: CONNECTIONS_PER_PEER_MAX,
    },
  })
}

/** Returns the valid multiaddrs among those that a peer announced, up to the limit. */
export function validAddresses(addresses: readonly string[]): string[] {
  return addresses.filter(isAddress).slice(0, ADDRESSES_MAX)
}

export function checkAddresses(name: string, addresses: readonly string[]): void {
  checkType(name, addresses, 'strings')
  if (addresses.length > ADDRESSES_MAX) {
    throw new RangeError(
      `${name} must have at most ${ADDRESSES_MAX} addresses, got ${addresses.length}`,
    )
  }
  for (const address of addresses) {
    if (!isAddress(address)) throw new TypeError(`${name} must be multiaddrs, got ${address}`)
  }
}

function isAddress(address: string): boolean {
  if (address.length === 0 || address.length > ADDRESS_CHARS_MAX) return false
  try {
    multiaddr(address)
    return true
  } catch {
    return false
  }
}
