import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { identify, type Identify } from '@libp2p/identify'
import type {
  Connection,
  ConnectionGater,
  Libp2p,
  PeerId,
  ServiceMap,
  Transport,
} from '@libp2p/interface'
import { ping, type Ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { connectPatiently, guestSubnetTest } from '@mycelium/interface/net'
import { createLibp2p, type Libp2pOptions } from 'libp2p'
import { hostOf, inAdvertisedOrder, isOwnAddress, isRelayedAddress } from './addresses.ts'
import {
  ADDRESSES_MAX,
  CONNECTIONS_MAX,
  DIAL_TIMEOUT_MS,
  DIALS_MAX,
  INBOUND_PER_SECOND_MAX,
  PENDING_INBOUND_MAX,
  RELAY_SERVER,
  SERVICE_STREAMS_MAX,
} from './constants.ts'
import type { FabricConfig } from './config.ts'
import { Deadline } from './deadline.ts'
import { lazyTls } from './lazy-tls.ts'
import type { MeshHost } from './mesh-host.ts'
import { patchedYamux } from './muxer.ts'
import { isOfMember, refuseOutsideStreams, toOutsideRelays } from './outside-relay.ts'
import { Reservations, type ReservationStore } from './reservations.ts'
import type { FabricDeps } from './types.ts'

/** The timeout per address, so that one that drops packets leaves time for the others. */
const ADDRESS_DIAL_TIMEOUT_MS = 4_000
/** The timeout of a join through a relay, which takes two handshakes one after the other. */
const RELAYED_JOIN_MS = 20_000

const SERVICE_STREAMS = {
  maxInboundStreams: SERVICE_STREAMS_MAX,
  maxOutboundStreams: SERVICE_STREAMS_MAX,
}

const CONNECTION_MANAGER: NonNullable<Libp2pOptions['connectionManager']> = {
  maxConnections: CONNECTIONS_MAX,
  maxParallelDials: DIALS_MAX,
  maxPeerAddrsToDial: ADDRESSES_MAX,
  dialTimeout: DIAL_TIMEOUT_MS,
  addressDialTimeout: ADDRESS_DIAL_TIMEOUT_MS,
  // Keep the fabric's order, which rotates on each attempt.
  addressSorter: () => 0,
  inboundConnectionThreshold: INBOUND_PER_SECOND_MAX,
  maxIncomingPendingConnections: PENDING_INBOUND_MAX,
}

/** Services that every fabric has. */
interface FabricServices extends ServiceMap {
  identify: Identify
  ping: Ping
}

/** The parts of libp2p that its host does not expose. */
interface Internals {
  readonly transportManager: {
    getAddrs(): Multiaddr[]
    listen(addresses: Multiaddr[]): Promise<void>
    unlisten(addresses: Multiaddr[]): Promise<void>
    getTransports(): readonly (Transport & { readonly reservationStore?: ReservationStore })[]
    /** Dials without the queue, which joins all dials of a peer and limits the time of each. */
    dial(address: Multiaddr, options: { readonly signal: AbortSignal }): Promise<Connection>
  }
  readonly registrar: Pick<Libp2p, 'handle'>
}

export interface FabricHost {
  readonly host: Libp2p
  readonly meshHost: MeshHost
  readonly reservations: Reservations
  dialAddress(address: string, options: AbortOptions): Promise<unknown>
  setListening(isListening: boolean): Promise<void>
}

/** Creates a fabric's libp2p host without starting it. */
export async function createHost(
  deps: Required<FabricDeps>,
  config: FabricConfig,
  mayConnect: (peer: NodeId) => boolean,
): Promise<FabricHost> {
  const { connectionEncrypters = [lazyTls()], mdns } = config
  const encryptions: string[] = []
  let internals: Internals | undefined
  const announceFilter = (verified: Multiaddr[]): Multiaddr[] => {
    const relayed = reservations.addresses.map((address) => multiaddr(address))
    if (config.announce.length > 0) return [...verified, ...relayed]
    const listening = internals?.transportManager.getAddrs() ?? []
    return advertised({ verified, listening, relayed }, config, host.peerId)
  }
  const host: Libp2p<FabricServices> = await createLibp2p({
    start: false,
    privateKey: config.privateKey,
    addresses: { listen: [...config.listen], announce: [...config.announce], announceFilter },
    transports: [
      (components: Parameters<ReturnType<typeof tcp>>[0] & Internals) => {
        internals = components
        if (config.usesOutsideRelays)
          refuseOutsideStreams(components.registrar, (relay) => reservations.isOutside(relay))
        return dialingPatiently(tcp()(components))
      },
      circuitRelayTransport(),
    ],
    connectionEncrypters: [
      ...connectionEncrypters.map((create): typeof create => (components) => {
        const encrypter = create(components)
        encryptions.push(encrypter.protocol)
        return encrypter
      }),
      ...(config.usesOutsideRelays ? [toOutsideRelays] : []),
    ],
    streamMuxers: [() => patchedYamux(yamux()())],
    connectionGater: createGater(mayConnect, () => host.getMultiaddrs().map(String)),
    connectionManager: CONNECTION_MANAGER,
    // The fabric has heartbeats of its own.
    connectionMonitor: { enabled: false },
    peerDiscovery: mdns === undefined ? [] : [(await import('@libp2p/mdns')).mdns(mdns)],
    services: {
      identify: identify(SERVICE_STREAMS),
      ping: ping(SERVICE_STREAMS),
      ...(config.isRelay && { relay: circuitRelayServer(RELAY_SERVER) }),
      ...config.services,
    },
  })
  const transports = internals?.transportManager
  const store = transports?.getTransports().find((one) => one.reservationStore)?.reservationStore
  if (!transports || !store) throw new Error('libp2p has no relay transport')
  const reservations: Reservations = new Reservations({ ...deps, host, store })
  host.addEventListener('peer:identify', ({ detail }) => {
    if (config.listen.length > 0 && isOfMember(detail.connection)) reservations.identified(detail)
  })
  const dialAddress: FabricHost['dialAddress'] = async (address, { signal }) => {
    if (!isRelayedAddress(address)) return await host.dial(multiaddr(address), signal && { signal })
    using deadline = new Deadline(deps.clock, RELAYED_JOIN_MS)
    const signals = [deadline.signal, ...(signal ? [signal] : [])]
    return await transports.dial(multiaddr(address), { signal: AbortSignal.any(signals) })
  }
  const setListening = async (isListening: boolean): Promise<void> => {
    const addresses = config.listen.map((address) => multiaddr(address))
    // An attempt that failed may have opened some of them.
    await transports.unlisten(addresses)
    if (isListening) await transports.listen(addresses)
  }
  const meshHost = meshHostOf(host, transports, encryptions)
  return { host, meshHost, reservations, dialAddress, setListening }
}

/**
 * Returns the addresses to advertise. libp2p withholds a public address until AutoNAT has verified
 * it, which no member offers, so this adds those of the listeners.
 */
function advertised(
  own: Readonly<Record<'verified' | 'listening' | 'relayed', readonly Multiaddr[]>>,
  { listen }: FabricConfig,
  self: PeerId,
): Multiaddr[] {
  const suffix = `/p2p/${self.toString()}`
  const listening = own.listening.map((address) =>
    address.toString().endsWith(suffix) ? address : address.encapsulate(suffix),
  )
  // Unasked, libp2p adds every address of a relay, even that of its loopback interface.
  const listensAtRelay = listen.some(isRelayedAddress)
  const isOfGuests = guestSubnetTest()
  const seen = new Set<string>()
  const isWanted = (address: Multiaddr): boolean => {
    const text = address.toString()
    const isNew = !seen.has(text)
    seen.add(text)
    return isNew && !isOfGuests(hostOf(text)) && (listensAtRelay || !isRelayedAddress(text))
  }
  const privates = own.verified.filter(isWanted)
  return inAdvertisedOrder({ privates, publics: listening.filter(isWanted), relayed: own.relayed })
}

function meshHostOf(
  host: Libp2p<FabricServices>,
  transports: Internals['transportManager'],
  encryptions: readonly string[],
): MeshHost {
  const proven = (connection: Connection): void => {
    if (!isOfMember(connection)) throw new Error('no proof of membership')
  }
  return {
    events: host,
    encryptions,
    addresses: () => host.getMultiaddrs(),
    connections: () => host.getConnections(),
    // Every other encrypter of this host was configured as sufficient proof.
    isProven: isOfMember,
    handle: (...handler) => host.handle(...handler),
    dial: async (_, addresses, signal) => proven(await host.dial(addresses, { signal })),
    dialRelayed: async (address, signal) => proven(await transports.dial(address, { signal })),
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

/** The TCP transport passes the options of a dial on to its socket. */
function dialingPatiently(transport: Transport): Transport {
  const dial = transport.dial.bind(transport)
  transport.dial = (address, options) =>
    connectPatiently((socket) => dial(address, { ...options, ...socket }))
  return transport
}
