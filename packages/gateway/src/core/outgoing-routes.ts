/**
 * Source NAT for the TCP connections that guests open to chosen servers. A connection keeps its
 * source port, so there is no connection state, and any gateway can continue it.
 */
import { parseMac } from './ethernet.ts'
import { undelivered, undeliveredFor } from './icmp.ts'
import { addressOf, type End, ICMP, type Packet, TCP, withEnd } from './packet.ts'

/** A TCP server that a guest reaches from its virtual IP. */
export interface OutgoingRoute {
  /** The virtual IP (IPv4). No other guest may have routes from it, as their ports could clash. */
  readonly address: string
  readonly guest: { readonly mac: string; readonly address: string }
  readonly server: { readonly address: string; readonly port: number }
}

interface Guest {
  readonly address: number
  readonly mac: Uint8Array
}

const keyOf = (client: number, { address, port }: End): string => `${client} ${address} ${port}`

export class OutgoingRoutes {
  /** The virtual IP for each pair of a guest's address and a server. */
  readonly #sources = new Map<string, number>()
  /** The guest behind each virtual IP. */
  readonly #guests = new Map<number, Guest>()

  /** @throws {RangeError} an address is malformed */
  constructor(routes: readonly OutgoingRoute[]) {
    for (const { address, guest, server } of routes) {
      const [source, own] = [addressOf(address), addressOf(guest.address)]
      const to = { address: addressOf(server.address), port: server.port }
      this.#sources.set(keyOf(own, to), source)
      this.#guests.set(source, { address: own, mac: parseMac(guest.mac) })
    }
  }

  get isEmpty(): boolean {
    return this.#sources.size === 0
  }

  /** Returns the LAN endpoint from which a guest's packet leaves, if it has a route. */
  sourceOf({ protocol, from, to }: Packet): End | undefined {
    const address = protocol === TCP ? this.#sources.get(keyOf(from.address, to)) : undefined
    return address === undefined ? undefined : { address, port: from.port }
  }

  /** Returns a server's packet as a frame for the guest, if it belongs to a route. */
  replyOf(packet: Packet): Uint8Array | undefined {
    const { protocol, from, to } = packet
    const guest = protocol === TCP ? this.#guests.get(to.address) : undefined
    if (!guest || !this.#sources.has(keyOf(guest.address, from))) return undefined
    return sentTo(guest, withEnd(packet, 'to', { address: guest.address, port: to.port }))
  }

  /**
   * Returns an ICMP error about a TCP packet as a frame for the guest, which needs it for path MTU
   * discovery. The guest ignores an error that matches none of its connections.
   */
  errorOf(packet: Packet): Uint8Array | undefined {
    const about = packet.protocol === ICMP ? undelivered(packet) : undefined
    const guest = this.#guests.get(packet.to.address)
    if (!guest || about?.protocol !== TCP) return undefined
    return sentTo(guest, undeliveredFor(packet, { address: guest.address, port: about.from.port }))
  }
}

function sentTo({ mac }: Guest, frame: Uint8Array): Uint8Array {
  frame.set(mac)
  return frame
}
