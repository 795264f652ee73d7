/**
 * Between addresses of the house and ports of guests. A client keeps its own address and port, so
 * all that a connection needs follows from what is published, and any gateway can carry it on.
 * What is remembered here is learnt again from the client's next packet.
 */
import { parseMac } from './ethernet.ts'
import { answerTo, undelivered, undeliveredFor } from './icmp.ts'
import {
  addressOf,
  type End,
  ICMP,
  isOfMachine,
  networkOf,
  type Packet,
  TCP,
  TCP_FLAGS_AT,
  UDP,
  withEnd,
} from './packet.ts'
import { Recent } from './recent.ts'

/** Some MB when a scanner has filled it. */
const FLOWS_KEPT = 16_384
/** Fragments of one packet follow each other closely. */
const FRAGMENTED_KEPT = 256
const RESET = 0x04

/** A port of an address in the house, and the port of a guest that it leads to. */
export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp'
  /** IPv4. */
  readonly address: string
  readonly port: number
  /** Its `address` is with the length of its network's prefix, as `10.77.0.2/24`. */
  readonly guest: { readonly mac: string; readonly address: string; readonly port: number }
}

interface Route {
  readonly house: End
  readonly guest: End
  readonly mac: Uint8Array
  /** In the network of the guest. */
  readonly isNear: (address: number) => boolean
}

/** A frame that is yet to get its MAC addresses, with those of its packet. */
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

export class Nat {
  #byHouse = new Map<string, Route>()
  #byGuest = new Map<string, Route[]>()
  /** Which end a client talks to: one of the house, or the guest's own. */
  readonly #flows = new Recent<string, End>(FLOWS_KEPT)
  /** Ends of the house that a client has no connection to. */
  readonly #denied = new Recent<string, true>(FLOWS_KEPT)
  readonly #fragmented = new Recent<string, readonly Route[]>(FRAGMENTED_KEPT)

  get isEmpty(): boolean {
    return this.#byHouse.size === 0
  }

  /** @throws {RangeError} an address is malformed; then nothing has changed */
  publish(ports: readonly PublishedPort[]): void {
    const [byHouse, byGuest] = [new Map<string, Route>(), new Map<string, Route[]>()]
    for (const { protocol: name, address, port, guest } of ports) {
      const protocol = name === 'tcp' ? TCP : UDP
      const route = {
        house: { address: addressOf(address), port },
        guest: { address: addressOf(guest.address), port: guest.port },
        mac: parseMac(guest.mac),
        isNear: networkOf(guest.address),
      }
      const key = keyOf(protocol, route.guest)
      byHouse.set(keyOf(protocol, route.house), route)
      byGuest.set(key, [...(byGuest.get(key) ?? []), route])
    }
    this.#byHouse = byHouse
    this.#byGuest = byGuest
  }

  /** Sees what comes for a guest's own address: its answers are to go back that way. */
  fromSegment({ protocol, from, to }: Packet): void {
    if (this.#byGuest.has(keyOf(protocol, to))) this.#flows.set(flowOf(protocol, to, from), to)
  }

  /** What comes of a packet for an address of the house. */
  fromHouse(packet: Packet): { readonly toGuest?: Uint8Array; readonly answer?: Uint8Array } {
    const { protocol, from, to, part } = packet
    const about = protocol === ICMP ? undelivered(packet) : undefined
    const key = about ? keyOf(about.protocol, about.from) : keyOf(protocol, to)
    const route =
      part === 'later' ? this.#fragmented.get(fragmentsOf(packet))?.[0] : this.#byHouse.get(key)
    if (route === undefined) {
      const answer = answerTo(packet)
      return answer ? { answer } : {}
    }
    // Guests may trust their neighbours, and nobody in the house is one.
    if (route.isNear(from.address)) return {}
    if (!about && part !== 'later' && !this.#learn(packet, route)) return {}
    const toGuest = about ? undeliveredFor(packet, route.guest) : withEnd(packet, 'to', route.guest)
    toGuest.set(route.mac)
    return { toGuest }
  }

  /**
   * Every gateway sees what a guest sends. What is for the house must pass no other way, or the
   * client would reset a connection that it does not know under the guest's own address.
   *
   * @returns what to send from the addresses that are held here; nothing: it is not for the house
   */
  fromGuest(packet: Packet, isHeld: (address: number) => boolean): readonly Outgoing[] | undefined {
    const { part, to } = packet
    const routes =
      part === 'later' ? this.#fragmented.get(fragmentsOf(packet)) : this.#routesOf(packet)
    if (part === 'first') this.#fragmented.set(fragmentsOf(packet), routes ?? [])
    if (part === 'later' && routes?.length === 0) return undefined
    return routes
      ?.filter(({ house }) => isHeld(house.address))
      .map(({ house }) => ({
        from: house.address,
        to: to.address,
        frame: withEnd(packet, 'from', house),
      }))
  }

  /** @returns false: it only says that {@link #routesOf} has guessed wrong */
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
    if (!routes || routes[0]?.isNear(to.address) || !isOfMachine(to.address)) return undefined
    const known = this.#flows.get(flowOf(protocol, from, to))
    if (known)
      return isSame(known, from) ? undefined : routes.filter(({ house }) => isSame(house, known))
    // The guest speaks first, as after a takeover: the client's answer tells which end it knows.
    return routes.filter(({ house }) => !this.#denied.get(flowOf(protocol, house, to)))
  }
}
