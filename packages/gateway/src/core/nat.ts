/**
 * Destination NAT between virtual IPs on the LAN and guest ports. Clients keep their address and
 * port, so the published ports determine the whole translation and any gateway can continue a
 * connection. The state kept here is learned again from the client's next packet.
 */
import { isUnicast } from '@mycelium/interface/ipv4'
import { parseMac } from './ethernet.ts'
import { isOpening } from './firewall.ts'
import { answerTo, undelivered, undeliveredFor } from './icmp.ts'
import { type OutgoingRoute, OutgoingRoutes } from './outgoing-routes.ts'
import {
  addressOf,
  type End,
  ICMP,
  networkOf,
  type Packet,
  TCP,
  TCP_FLAGS_AT,
  UDP,
  withEnd,
} from './packet.ts'
import { Recent } from './recent.ts'
import { RESET } from './tcp-segment.ts'

/** How many flows are remembered. A table that a port scan has filled takes a few MB. */
const FLOWS_KEPT = 16_384
/** How many fragmented packets are remembered. Fragments of one packet arrive close together. */
const FRAGMENTED_KEPT = 256

/** A port of a virtual IP, and the guest port that it is forwarded to. */
export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp'
  /** The virtual IP (IPv4). */
  readonly address: string
  readonly port: number
  /** The target. Its `address` includes the prefix length, such as `10.77.0.2/24`. */
  readonly guest: { readonly mac: string; readonly address: string; readonly port: number }
}

interface Route {
  readonly lan: End
  readonly guest: End
  readonly mac: Uint8Array
  /** Returns true for an address in the guest's subnet. */
  readonly isNear: (address: number) => boolean
}

/** An outbound frame that has no MAC addresses yet, with the IP addresses of its packet. */
export interface Outgoing {
  readonly from: number
  readonly to: number
  readonly frame: Uint8Array
}

function keyOf(protocol: number, { address, port }: End): string {
  return `${protocol} ${address} ${port}`
}

function flowOf(protocol: number, server: End, client: End): string {
  return `${keyOf(protocol, server)} ${client.address} ${client.port}`
}

function fragmentsOf({ protocol, from, to, id }: Packet): string {
  return `${protocol} ${from.address} ${to.address} ${id}`
}

function isSame(one: End, other: End): boolean {
  return one.address === other.address && one.port === other.port
}

function leaving(packet: Packet, lan: End): Outgoing {
  return { from: lan.address, to: packet.to.address, frame: withEnd(packet, 'from', lan) }
}

export class Nat {
  #byLan = new Map<string, Route>()
  #byGuest = new Map<string, Route[]>()
  #outgoing = new OutgoingRoutes([])
  /** The endpoint that each client talks to: a virtual IP or the guest's own address. */
  readonly #flows = new Recent<string, End>(FLOWS_KEPT)
  /** Pairs of a published port and a client that are known to have no connection. */
  readonly #denied = new Recent<string, true>(FLOWS_KEPT)
  readonly #fragmented = new Recent<string, readonly Route[]>(FRAGMENTED_KEPT)

  get isEmpty(): boolean {
    return this.#byLan.size === 0 && this.#outgoing.isEmpty
  }

  /**
   * Replaces the published ports and the outgoing routes.
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  publish(ports: readonly PublishedPort[], outgoing: readonly OutgoingRoute[] = []): void {
    const [byLan, byGuest] = [new Map<string, Route>(), new Map<string, Route[]>()]
    for (const { protocol: name, address, port, guest } of ports) {
      const protocol = name === 'tcp' ? TCP : UDP
      const route = {
        lan: { address: addressOf(address), port },
        guest: { address: addressOf(guest.address), port: guest.port },
        mac: parseMac(guest.mac),
        isNear: networkOf(guest.address),
      }
      const key = keyOf(protocol, route.guest)
      byLan.set(keyOf(protocol, route.lan), route)
      byGuest.set(key, [...(byGuest.get(key) ?? []), route])
    }
    this.#outgoing = new OutgoingRoutes(outgoing)
    this.#byLan = byLan
    this.#byGuest = byGuest
  }

  /** Records a packet for a guest's own address, so that the replies are not translated. */
  fromSegment({ protocol, from, to }: Packet): void {
    if (this.#byGuest.has(keyOf(protocol, to))) this.#flows.set(flowOf(protocol, to, from), to)
  }

  /**
   * Translates a packet for a virtual IP. Returns a frame for the guest, an ICMP reply, or neither.
   */
  fromLan(packet: Packet): { readonly toGuest?: Uint8Array; readonly answer?: Uint8Array } {
    const { protocol, from, to, part } = packet
    const reply = isOpening(packet) ? undefined : this.#outgoing.replyOf(packet)
    if (reply) return { toGuest: reply }
    const about = protocol === ICMP ? undelivered(packet) : undefined
    const key = about ? keyOf(about.protocol, about.from) : keyOf(protocol, to)
    const route =
      part === 'later' ? this.#fragmented.get(fragmentsOf(packet))?.[0] : this.#byLan.get(key)
    if (route === undefined) {
      const error = this.#outgoing.errorOf(packet)
      if (error) return { toGuest: error }
      const answer = answerTo(packet)
      return answer ? { answer } : {}
    }
    // Guests may trust their own subnet, so no LAN client may use a source address in it.
    if (route.isNear(from.address)) return {}
    if (!about && part !== 'later' && !this.#learn(packet, route)) return {}
    const toGuest = about ? undeliveredFor(packet, route.guest) : withEnd(packet, 'to', route.guest)
    toGuest.set(route.mac)
    return { toGuest }
  }

  /**
   * Translates a packet from a guest. Every gateway sees it, and a packet for the LAN must take no
   * other path: the client would get it from the guest's own address and reset the connection.
   *
   * @returns the frames to send from virtual IPs held here; undefined if it is not for the LAN
   */
  fromGuest(packet: Packet, isHeld: (address: number) => boolean): readonly Outgoing[] | undefined {
    const { part } = packet
    const source = this.#outgoing.sourceOf(packet)
    if (source) return isHeld(source.address) ? [leaving(packet, source)] : []
    const routes =
      part === 'later' ? this.#fragmented.get(fragmentsOf(packet)) : this.#routesOf(packet)
    if (part === 'first') this.#fragmented.set(fragmentsOf(packet), routes ?? [])
    if (part === 'later' && routes?.length === 0) return undefined
    return routes?.filter(({ lan }) => isHeld(lan.address)).map(({ lan }) => leaving(packet, lan))
  }

  /**
   * Records the packet's flow.
   * @returns false for a reset that only shows that {@link #routesOf} guessed wrong
   */
  #learn(packet: Packet, route: Route): boolean {
    const { protocol, from, to, frame, bodyAt, part } = packet
    const flow = flowOf(protocol, route.guest, from)
    const isReset = protocol === TCP && ((frame[bodyAt + TCP_FLAGS_AT] ?? 0) & RESET) !== 0
    if (isReset && !isSame(this.#flows.get(flow) ?? route.guest, to)) {
      this.#denied.set(flowOf(protocol, to, from), true)
      return false
    }
    this.#flows.set(flow, to)
    if (part === 'first') this.#fragmented.set(fragmentsOf(packet), [route])
    return true
  }

  #routesOf({ protocol, from, to }: Packet): readonly Route[] | undefined {
    const routes = this.#byGuest.get(keyOf(protocol, from))
    if (!routes || routes[0]?.isNear(to.address) || !isUnicast(to.address)) return undefined
    const known = this.#flows.get(flowOf(protocol, from, to))
    if (known)
      return isSame(known, from) ? undefined : routes.filter(({ lan }) => isSame(lan, known))
    // The guest sends first, as after a takeover. Try every route; the client's reply shows the
    // right one.
    return routes.filter(({ lan }) => !this.#denied.get(flowOf(protocol, lan, to)))
  }
}
