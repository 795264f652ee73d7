/** What may pass an edge. The edge and the gateways apply the same rules, each by itself. */
import { type MonotonicMs, TokenBucket } from '@mycelium/interface'
import { undelivered } from './icmp.ts'
import {
  type End,
  ICMP,
  IP_AT,
  IP_BYTES_MIN,
  type Packet,
  TCP,
  TCP_FLAGS_AT,
  UDP,
} from './packet.ts'
import { Recent } from './recent.ts'
import { SYN } from './tcp-segment.ts'

/** The ports that an edge forwards: HTTPS and HTTP over TCP, and WireGuard over UDP. */
export const EDGE_PORTS = { https: 443, http: 80, vpn: 51_820 } as const

/** How many connections an edge lets begin in a second, in all and from one address. */
export const EDGE_CONNECTIONS_PER_SECOND = { all: 200, each: 50 } as const
/** A limit lets the connections of this many seconds begin at once. */
const BURST_SECONDS = 2
const SOURCES_KEPT = 4_096

const UDP_HEADER_BYTES = 8
/** The first byte of WireGuard's handshake initiation. */
const INITIATION = 1

/** The edge's port of a packet, and the client at the other end. */
export interface EdgeFlow {
  readonly port: number
  readonly client: End
}

function flowOf(protocol: number, server: End, client: End): EdgeFlow | undefined {
  const { https, http, vpn } = EDGE_PORTS
  const { port } = server
  const isOpen =
    protocol === TCP ? port === https || port === http : protocol === UDP && port === vpn
  return isOpen ? { port, client } : undefined
}

/** Returns the flow of a packet for the edge's address, or undefined if it must not pass. */
export function inboundFlowOf(packet: Packet): EdgeFlow | undefined {
  if (packet.protocol !== ICMP) return flowAt(packet, packet.to, packet.from)
  // Guests need these errors for path MTU discovery.
  const about = packet.bodyAt === IP_AT + IP_BYTES_MIN ? undelivered(packet) : undefined
  return about?.protocol === TCP ? flowOf(TCP, about.from, about.to) : undefined
}

/** Returns the flow of a packet for a client, or undefined if it must not pass. */
export function outboundFlowOf(packet: Packet): EdgeFlow | undefined {
  return flowAt(packet, packet.from, packet.to)
}

/** Packets with IP options never pass. Only the VPN has fragments, whose later ones lack ports. */
function flowAt(
  { protocol, part, bodyAt }: Packet,
  server: End,
  client: End,
): EdgeFlow | undefined {
  if (bodyAt !== IP_AT + IP_BYTES_MIN || (part !== 'whole' && protocol !== UDP)) return undefined
  return part === 'later' ? { port: EDGE_PORTS.vpn, client } : flowOf(protocol, server, client)
}

/** Returns true for a SYN, and for a WireGuard handshake. */
export function beginsConnection({ frame, protocol, part, bodyAt }: Packet): boolean {
  if (protocol === TCP) return ((frame[bodyAt + TCP_FLAGS_AT] ?? 0) & SYN) !== 0
  return protocol === UDP && part !== 'later' && frame[bodyAt + UDP_HEADER_BYTES] === INITIATION
}

/** Bounds the rate of new connections. Established ones are never affected. */
export class ConnectionLimit {
  readonly #all: TokenBucket
  readonly #each = new Recent<number, TokenBucket>(SOURCES_KEPT)
  readonly #factor: number

  /** @param factor - multiplies {@link EDGE_CONNECTIONS_PER_SECOND} */
  constructor(factor = 1) {
    this.#factor = factor
    this.#all = this.#bucketOf(EDGE_CONNECTIONS_PER_SECOND.all)
  }

  allows(packet: Packet, now: MonotonicMs): boolean {
    if (!beginsConnection(packet)) return true
    const { address } = packet.from
    const own = this.#each.get(address) ?? this.#bucketOf(EDGE_CONNECTIONS_PER_SECOND.each)
    this.#each.set(address, own)
    return own.take(1, now) && this.#all.take(1, now)
  }

  /** A connection counts as one byte. */
  #bucketOf(perSecond: number): TokenBucket {
    const rate = perSecond * this.#factor
    return new TokenBucket({ bytesPerSecond: rate, burstBytes: rate * BURST_SECONDS })
  }
}
