/** What may reach a guest that is closed but for some ports. */
import { answerTo } from './icmp.ts'
import {
  addressOf,
  type End,
  ICMP,
  type Packet,
  readPacket,
  TCP,
  TCP_FLAGS_AT,
  UDP,
  viewOf,
} from './packet.ts'
import { Recent } from './recent.ts'

const ARP = 0x0806
const SYN = 0x02
const ACK = 0x10
/** Whom the guest has sent datagrams: about a MB when it is full. */
const FLOWS_KEPT = 8_192

export interface OpenPort {
  readonly protocol: 'tcp' | 'udp'
  readonly port: number
  /**
   * To the gateway's address alone. That includes whatever its machine masquerades, such as pods
   * and containers; {@link Firewall.admit} is exact. @default false
   */
  readonly isLocal?: boolean
}

/** A socket of the gateway's machine, and the port of the guest that it may reach. */
export interface AdmittedSocket {
  readonly own: number
  readonly guest: number
  /** @default 'tcp' */
  readonly protocol?: OpenPort['protocol']
}

export interface FirewallInit {
  /** IPv4 addresses. */
  readonly guest: string
  readonly gateway: string
}

/** The first packet of a TCP connection. */
export function isOpening({ protocol, part, frame, bodyAt }: Packet): boolean {
  const flags = frame[bodyAt + TCP_FLAGS_AT] ?? 0
  return protocol === TCP && part !== 'later' && (flags & (SYN | ACK)) === SYN
}

function numberOf(protocol: OpenPort['protocol']): number {
  return protocol === 'tcp' ? TCP : UDP
}

function flowOf(guestPort: number, { address, port }: End): string {
  return `${guestPort} ${address} ${port}`
}

/** Of TCP it judges only openings, so any gateway can carry on a connection that exists. */
export class Firewall {
  readonly #guest: number
  readonly #gateway: number
  /** Whether it is local, by protocol and port. */
  readonly #open = new Map<string, boolean>()
  readonly #admitted = new Set<string>()
  readonly #asked = new Recent<string, true>(FLOWS_KEPT)

  /** @throws {RangeError} an address is malformed */
  constructor({ guest, gateway }: FirewallInit) {
    this.#guest = addressOf(guest)
    this.#gateway = addressOf(gateway)
  }

  /** These from now on, and no others. */
  open(ports: readonly OpenPort[]): void {
    this.#open.clear()
    for (const { protocol, port, isLocal = false } of ports) {
      const key = `${numberOf(protocol)} ${port}`
      this.#open.set(key, isLocal && this.#open.get(key) !== false)
    }
  }

  /** Lets one port of the gateway reach any one of the guest. @returns ends that */
  admit({ own, guest, protocol = 'tcp' }: AdmittedSocket): () => void {
    const flow = `${numberOf(protocol)} ${flowOf(guest, { address: this.#gateway, port: own })}`
    this.#admitted.add(flow)
    return () => void this.#admitted.delete(flow)
  }

  /** Sees a frame of the guest: its datagrams may be answered. */
  sent(frame: Uint8Array): void {
    const packet = readPacket(frame)
    if (packet?.protocol === UDP) this.#asked.set(flowOf(packet.from.port, packet.to), true)
  }

  /** The guest sent this from an open port. */
  isAnswer(frame: Uint8Array): boolean {
    const packet = readPacket(frame)
    return packet !== undefined && this.#open.has(`${packet.protocol} ${packet.from.port}`)
  }

  /** @param refuse - gets the frame that tells the sender, so that it need not wait */
  passes(frame: Uint8Array, refuse: (answer: Uint8Array) => void): boolean {
    const packet = readPacket(frame)
    if (packet === undefined) return viewOf(frame).getUint16(12) === ARP
    // The guest may route to networks of its own.
    if (packet.to.address !== this.#guest) return false
    if (this.#allows(packet)) return true
    const answer = answerTo(packet)
    answer?.set([...frame.subarray(6, 12), ...frame.subarray(0, 6)])
    if (answer) refuse(answer)
    return false
  }

  #allows(packet: Packet): boolean {
    const { protocol, part, from, to } = packet
    if (protocol === ICMP || part === 'later') return true
    if (protocol === TCP && !isOpening(packet)) return true
    const isLocal = this.#open.get(`${protocol} ${to.port}`)
    if (isLocal === false || (isLocal && from.address === this.#gateway)) return true
    const flow = flowOf(to.port, from)
    if (this.#admitted.has(`${protocol} ${flow}`)) return true
    return protocol === UDP && this.#asked.get(flow) === true
  }
}
