/** The inbound packet filter for a guest whose ports are closed by default. */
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
/** How many outbound UDP flows are remembered. A full table takes about 1 MB. */
const FLOWS_KEPT = 8_192

/** A guest port that accepts inbound traffic. */
export interface OpenPort {
  readonly protocol: 'tcp' | 'udp'
  readonly port: number
  /**
   * If true, the port is open only to the gateway's address. That includes everything its machine
   * masquerades, such as pods and containers; {@link Firewall.admit} is exact.
   * @default false
   */
  readonly isLocal?: boolean
}

/** A local port of the gateway's machine (`own`), and the guest port that it may reach. */
export interface AdmittedSocket {
  readonly own: number
  readonly guest: number
  /** @default 'tcp' */
  readonly protocol?: OpenPort['protocol']
}

export interface FirewallInit {
  /** The IPv4 addresses of the guest and its gateway. */
  readonly guest: string
  readonly gateway: string
}

/** Returns true for the SYN that opens a TCP connection. */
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

/**
 * Filters the frames for one guest. For TCP it checks only SYNs, so that any gateway can continue
 * an established connection.
 */
export class Firewall {
  readonly #guest: number
  readonly #gateway: number
  /** The open ports, keyed by protocol and port. The value is `isLocal`. */
  readonly #open = new Map<string, boolean>()
  readonly #admitted = new Set<string>()
  readonly #asked = new Recent<string, true>(FLOWS_KEPT)

  /** @throws {RangeError} an address is malformed */
  constructor({ guest, gateway }: FirewallInit) {
    this.#guest = addressOf(guest)
    this.#gateway = addressOf(gateway)
  }

  /** Replaces the set of open ports. */
  open(ports: readonly OpenPort[]): void {
    this.#open.clear()
    for (const { protocol, port, isLocal = false } of ports) {
      const key = `${numberOf(protocol)} ${port}`
      this.#open.set(key, isLocal && this.#open.get(key) !== false)
    }
  }

  /**
   * Allows one port of the gateway to reach one port of the guest.
   * @returns a function that removes the rule
   */
  admit({ own, guest, protocol = 'tcp' }: AdmittedSocket): () => void {
    const flow = `${numberOf(protocol)} ${flowOf(guest, { address: this.#gateway, port: own })}`
    this.#admitted.add(flow)
    return () => void this.#admitted.delete(flow)
  }

  /** Records a frame that the guest sent, so that replies to its UDP datagrams are allowed. */
  sent(frame: Uint8Array): void {
    const packet = readPacket(frame)
    if (packet?.protocol === UDP) this.#asked.set(flowOf(packet.from.port, packet.to), true)
  }

  /** Returns true if the guest sent this frame from an open port. */
  isAnswer(frame: Uint8Array): boolean {
    const packet = readPacket(frame)
    return packet !== undefined && this.#open.has(`${packet.protocol} ${packet.from.port}`)
  }

  /**
   * Returns true if the frame may reach the guest.
   * @param refuse - receives an ICMP error for the sender, so that the sender need not time out
   */
  passes(frame: Uint8Array, refuse: (answer: Uint8Array) => void): boolean {
    const packet = readPacket(frame)
    if (packet === undefined) return viewOf(frame).getUint16(12) === ARP
    // Other destinations are dropped, because the guest may route to its internal networks.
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
