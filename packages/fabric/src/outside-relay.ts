/**
 * A relay that is no member (ADR 153). Its connections prove only keys, so a member lets it do one
 * thing on them: announce a relayed connection, whose caller then has to prove its membership.
 */
import { circuitRelayServer, RELAY_V2_STOP_CODEC } from '@libp2p/circuit-relay-v2'
import type { Connection, ConnectionEncrypter, Libp2p, StreamHandler } from '@libp2p/interface'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { peerIdFromString } from '@libp2p/peer-id'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import type { TLSComponents } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import type { NodeId } from '@mycelium/interface'
import { createLibp2p } from 'libp2p'
import { INBOUND_PER_SECOND_MAX, PENDING_INBOUND_MAX, RELAY_SERVER } from './constants.ts'
import { lazyTls } from './lazy-tls.ts'
import { patchedYamux } from './muxer.ts'
import type { OutsideRelay, OutsideRelayInit } from './types.ts'

/** The protocol ID of plain TLS with such a relay. */
const OUTSIDE_PROTOCOL = '/mycelium/outside-relay/1.0'
/** Beyond this, libp2p closes connections, first those without a reservation. */
const CONNECTIONS_MAX = 512
/** The share of the pending handshakes that callers through an outside relay may take. */
const PENDING_RELAYED_MAX = PENDING_INBOUND_MAX / 4

/** Returns true unless the connection leads to an outside relay. */
export function isOfMember({ encryption }: Connection): boolean {
  return encryption !== OUTSIDE_PROTOCOL
}

/** A member's encrypter for outside relays. Nobody can use it to connect to the member. */
export function toOutsideRelays(components: TLSComponents): ConnectionEncrypter {
  return {
    ...lazyTls()(components),
    protocol: OUTSIDE_PROTOCOL,
    secureInbound: () => Promise.reject(new Error('this node is no outside relay')),
  }
}

/**
 * Makes every handler that a host registers from now on refuse the streams of outside relays. Only
 * the relay in use may pass on connections: a former one still has this node's reservation.
 */
export function refuseOutsideStreams(
  registrar: Pick<Libp2p, 'handle'>,
  isInUse: (relay: string) => boolean,
): void {
  const handle = registrar.handle.bind(registrar)
  let pending = 0
  const guard =
    (protocol: string | string[], handler: StreamHandler): StreamHandler =>
    (stream, connection) => {
      if (isOfMember(connection)) return handler(stream, connection)
      if (protocol !== RELAY_V2_STOP_CODEC || !isInUse(connection.remotePeer.toString()))
        return stream.abort(new Error('no proof of membership'))
      if (pending >= PENDING_RELAYED_MAX) return stream.abort(new Error('too many relayed callers'))
      pending++
      // The handler of this protocol settles when the caller's handshake has ended.
      return Promise.try(handler, stream, connection).finally(() => pending--)
    }
  registrar.handle = (protocol, handler, options) =>
    handle(protocol, guard(protocol, handler), options)
}

export async function startRelayHost(init: OutsideRelayInit): Promise<OutsideRelay> {
  const host = await createLibp2p({
    privateKey: privateKeyFromRaw(init.privateKey),
    addresses: { listen: [...init.listen] },
    transports: [tcp()],
    connectionEncrypters: [(parts) => ({ ...lazyTls()(parts), protocol: OUTSIDE_PROTOCOL })],
    streamMuxers: [() => patchedYamux(yamux()())],
    connectionGater: {
      denyDialMultiaddr: () => true,
      denyInboundRelayReservation: (peer) => !init.mayReserve(peer.toString() as NodeId),
      denyOutboundRelayedConnection: (_, to) => !init.mayReserve(to.toString() as NodeId),
    },
    connectionManager: {
      maxConnections: CONNECTIONS_MAX,
      inboundConnectionThreshold: INBOUND_PER_SECOND_MAX,
      maxIncomingPendingConnections: PENDING_INBOUND_MAX,
    },
    // Members answer no ping of this host.
    connectionMonitor: { enabled: false },
    services: { ping: ping(), relay: circuitRelayServer(RELAY_SERVER) },
  })
  // libp2p relays over a peer's oldest connection, which may have ended with a power cut.
  host.addEventListener('connection:open', ({ detail }) => {
    for (const other of host.getConnections(detail.remotePeer))
      if (other !== detail) other.abort(new Error('the peer has a newer connection'))
  })
  // Strangers can bring any number of keys.
  host.addEventListener('peer:disconnect', ({ detail }) => {
    host.peerStore.delete(detail).catch(() => {}) // it fails only while the host stops
  })
  return {
    addresses: host.getMultiaddrs().map(String),
    hasReservation: (node) => {
      const peer = peerIdFromString(node)
      return host.services.relay.reservations.has(peer) && host.getConnections(peer).length > 0
    },
    [Symbol.asyncDispose]: async () => await host.stop(),
  }
}
