/**
 * Hairpin NAT (RFC 4787, section 6), by which a guest reaches its own published ports at their LAN
 * address. The packet returns to the guest with that address as its source. The published ports
 * determine the translation, so any gateway can continue a connection.
 */
import { answerTo } from './icmp.ts'
import type { PublishedPort } from './nat.ts'
import { addressOf, ICMP, type Packet, readPacket, TCP, UDP, withEnd } from './packet.ts'
import { Recent } from './recent.ts'

/** How many flows are remembered. They matter only if several LAN ports lead to one guest port. */
const FLOWS_KEPT = 4_096
/** How many fragmented packets are remembered. Fragments of one packet arrive close together. */
const FRAGMENTED_KEPT = 256

/** The published ports of one guest, keyed by protocol and port. */
interface Published {
  readonly lanAddress: number
  readonly guestPorts: Map<string, number>
  readonly lanPorts: Map<string, number>
}

export class Hairpin {
  #byGuest = new Map<number, Published>()
  /** The LAN port that each flow was opened to. */
  readonly #flows = new Recent<string, number>(FLOWS_KEPT)
  readonly #fragmented = new Recent<string, boolean>(FRAGMENTED_KEPT)

  get isEmpty(): boolean {
    return this.#byGuest.size === 0
  }

  /**
   * Replaces the published ports. All ports of a guest have one address.
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  publish(ports: readonly PublishedPort[]): void {
    const byGuest = new Map<number, Published>()
    for (const { protocol: name, address, port, guest } of ports) {
      const protocol = name === 'tcp' ? TCP : UDP
      const published = byGuest.get(addressOf(guest.address)) ?? {
        lanAddress: addressOf(address),
        guestPorts: new Map<string, number>(),
        lanPorts: new Map<string, number>(),
      }
      published.guestPorts.set(`${protocol} ${port}`, guest.port)
      published.lanPorts.set(`${protocol} ${guest.port}`, port)
      byGuest.set(addressOf(guest.address), published)
    }
    this.#byGuest = byGuest
  }

  /**
   * Returns the frame that goes back to the guest, with its MAC addresses swapped. It is undefined
   * for all other packets, including those for another guest's port on a shared address.
   */
  fromGuest(packet: Packet): Uint8Array | undefined {
    const published = this.#byGuest.get(packet.from.address)
    if (published?.lanAddress !== packet.to.address) return undefined
    const back = packet.protocol === ICMP ? answerTo(packet) : this.#turned(packet, published)
    back?.set([...packet.frame.subarray(6, 12), ...packet.frame.subarray(0, 6)])
    return back
  }

  #turned(packet: Packet, { guestPorts, lanPorts }: Published): Uint8Array | undefined {
    const { protocol, from, to, part, id } = packet
    const flowOf = (guestPort: number, client: number): string =>
      `${protocol} ${from.address} ${guestPort} ${client}`
    const guestPort = guestPorts.get(`${protocol} ${to.port}`)
    const lanPort =
      this.#flows.get(flowOf(from.port, to.port)) ?? lanPorts.get(`${protocol} ${from.port}`)
    const isOwn = guestPort !== undefined || lanPort !== undefined
    const fragments = `${protocol} ${from.address} ${id}`
    if (part === 'first') this.#fragmented.set(fragments, isOwn)
    if (!(part === 'later' ? this.#fragmented.get(fragments) : isOwn)) return undefined
    if (guestPort !== undefined) this.#flows.set(flowOf(guestPort, from.port), to.port)
    const half = readPacket(withEnd(packet, 'to', { ...from, port: guestPort ?? to.port }))
    return half && withEnd(half, 'from', { ...to, port: lanPort ?? from.port })
  }
}
