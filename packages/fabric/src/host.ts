import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { identify, type Identify } from '@libp2p/identify'
import type { ConnectionGater, Libp2p, PeerId, ServiceMap } from '@libp2p/interface'
import { ping, type Ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { NodeId } from '@mycelium/interface'
import { guestSubnetTest } from '@mycelium/interface/net'
import { createLibp2p, type Libp2pOptions } from 'libp2p'
import { hostOf, inAdvertisedOrder, isOwnAddress } from './addresses.ts'
import {
  ADDRESSES_MAX,
  CONNECTIONS_MAX,
  DIAL_TIMEOUT_MS,
  DIALS_MAX,
  INBOUND_PER_SECOND_MAX,
  PENDING_INBOUND_MAX,
  SERVICE_STREAMS_MAX,
} from './constants.ts'
import type { FabricConfig } from './config.ts'
import { lazyTls } from './lazy-tls.ts'
import type { MeshHost } from './mesh-host.ts'
import { patchedYamux } from './muxer.ts'

/** The timeout per address, so that one that drops packets leaves time for the others. */
const ADDRESS_DIAL_TIMEOUT_MS = 4_000

/** The maximum number of members that may be reachable through one relay. */
const RELAY_RESERVATIONS_MAX = 128

/** Services that every fabric has. */
interface FabricServices extends ServiceMap {
  identify: Identify
  ping: Ping
}

/** The part of libp2p's transport manager that knows where the listeners are. */
interface Transports {
  getAddrs(): Multiaddr[]
}

/** Creates a fabric's libp2p host without starting it. */
export async function createHost(
  config: FabricConfig,
  mayConnect: (peer: NodeId) => boolean,
): Promise<{ readonly host: Libp2p; readonly meshHost: MeshHost }> {
  const { connectionEncrypters = [lazyTls()], mdns } = config
  const encryptions: string[] = []
  let transports: Transports | undefined
  const options: Libp2pOptions<FabricServices> = {
    start: false,
    privateKey: config.privateKey,
    addresses: {
      listen: [...config.listen],
      announce: [...config.announce],
      announceFilter: (verified) =>
        config.announce.length > 0 ? verified : advertised(verified, transports, host.peerId),
    },
    transports: [
      (components: Parameters<ReturnType<typeof tcp>>[0] & { transportManager: Transports }) => {
        transports = components.transportManager
        return tcp()(components)
      },
      circuitRelayTransport(),
    ],
    connectionEncrypters: connectionEncrypters.map((create) => (components) => {
      const encrypter = create(components)
      encryptions.push(encrypter.protocol)
      return encrypter
    }),
    streamMuxers: [() => patchedYamux(yamux()())],
    connectionGater: createGater(mayConnect, () => host.getMultiaddrs().map(String)),
    connectionManager: {
      maxConnections: CONNECTIONS_MAX,
      maxParallelDials: DIALS_MAX,
      maxPeerAddrsToDial: ADDRESSES_MAX,
      dialTimeout: DIAL_TIMEOUT_MS,
      addressDialTimeout: ADDRESS_DIAL_TIMEOUT_MS,
      // Keep the fabric's order, which rotates on each attempt.
      addressSorter: () => 0,
      inboundConnectionThreshold: INBOUND_PER_SECOND_MAX,
      maxIncomingPendingConnections: PENDING_INBOUND_MAX,
    },
    // The fabric has heartbeats of its own.
    connectionMonitor: { enabled: false },
    peerDiscovery: mdns === undefined ? [] : [(await import('@libp2p/mdns')).mdns(mdns)],
    services: {
      identify: identify({
        maxInboundStreams: SERVICE_STREAMS_MAX,
        maxOutboundStreams: SERVICE_STREAMS_MAX,
      }),
      ping: ping({
        maxInboundStreams: SERVICE_STREAMS_MAX,
        maxOutboundStreams: SERVICE_STREAMS_MAX,
      }),
      // Members relay for members without libp2p's default limits.
      ...(config.isRelay && {
        relay: circuitRelayServer({
          reservations: { maxReservations: RELAY_RESERVATIONS_MAX, applyDefaultLimit: false },
        }),
      }),
      ...config.services,
    },
  }
  const host: Libp2p<FabricServices> = await createLibp2p(options)
  return { host, meshHost: meshHostOf(host, encryptions) }
}

/**
 * Returns the addresses to advertise. libp2p withholds a public address until AutoNAT has verified
 * it, which no member offers, so this adds those of the listeners.
 */
function advertised(
  verified: readonly Multiaddr[],
  transports: Transports | undefined,
  self: PeerId,
): Multiaddr[] {
  const suffix = `/p2p/${self.toString()}`
  const listening = (transports?.getAddrs() ?? []).map((address) =>
    address.toString().endsWith(suffix) ? address : address.encapsulate(suffix),
  )
  const isOfGuests = guestSubnetTest()
  const seen = new Set<string>()
  const isWanted = (address: Multiaddr): boolean => {
    const text = address.toString()
    const isNew = !seen.has(text)
    seen.add(text)
    return isNew && !isOfGuests(hostOf(text))
  }
  const privates = verified.filter(isWanted)
  return inAdvertisedOrder({ privates, publics: listening.filter(isWanted) })
}

function meshHostOf(host: Libp2p<FabricServices>, encryptions: readonly string[]): MeshHost {
  return {
    events: host,
    encryptions,
    addresses: () => host.getMultiaddrs(),
    connections: () => host.getConnections(),
    // Every encrypter of this host was configured as sufficient proof.
    isProven: () => true,
    handle: (...handler) => host.handle(...handler),
    dial: (_, addresses, signal) => host.dial(addresses, { signal }),
    identify: (connection) => host.services.identify.identify(connection),
  }
}

/** Checks the gate at every stage, because a peer may be revoked during a handshake. */
export function createGater(
  mayConnect: (peer: NodeId) => boolean,
  ownAddresses: () => readonly string[],
): ConnectionGater {
  const denies = (peer: PeerId): boolean => !mayConnect(peer.toString() as NodeId)
  // A dial asks about all of its addresses in one turn of the event loop. Reading this machine's
  // addresses takes 30 ms with 180 interfaces, so that happens once in each turn.
  let here: { own: readonly string[]; isOfGuests: (host: string) => boolean } | undefined
  const leadsHere = (address: string): boolean => {
    if (here === undefined) setImmediate(() => (here = undefined))
    here ??= { own: ownAddresses(), isOfGuests: guestSubnetTest() }
    return isOwnAddress(address, here.own) || here.isOfGuests(hostOf(address))
  }
  return {
    denyDialPeer: denies,
    denyDialMultiaddr: (address) => leadsHere(address.toString()),
    denyOutboundConnection: denies,
    denyInboundEncryptedConnection: denies,
    denyOutboundEncryptedConnection: denies,
    denyInboundUpgradedConnection: denies,
    denyOutboundUpgradedConnection: denies,
    denyInboundRelayReservation: denies,
    denyOutboundRelayedConnection: (source, destination) => denies(source) || denies(destination),
    denyInboundRelayedConnection: (relay, remote) => denies(relay) || denies(remote),
  }
}
