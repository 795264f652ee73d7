/** The packet filter for a guest whose ports are closed by default. */
import { viewOf } from '@mycelium/interface/bytes'
import { DNS_PORT } from './dns-message.ts'
import { answerTo } from './icmp.ts'
import {
  addressOf,
  type End,
  ICMP,
  IP_AT,
  IP_BYTES_MIN,
  networkOf,
  type Packet,
  readPacket,
  TCP,
  TCP_FLAGS_AT,
  UDP,
} from './packet.ts'
import { Recent } from './recent.ts'
import { ACK, SYN } from './tcp-segment.ts'

const ARP = 0x0806
const RARP = 0x8035
/** The ICMP types that answer a packet: echo reply and destination unreachable. */
export const ICMP_ANSWERS: readonly unknown[] = [0, 3]
/** How many outbound UDP flows are remembered. A full table takes about 1 MB. */
const FLOWS_KEPT = 8_192

/** The addresses that are not on the Internet (RFC 6890), with multicast and broadcast. */
export const PRIVATE_SUBNETS: readonly string[] = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
]

/** What a guest that may reach only the Internet is kept from. */
export interface Confinement {
  /** The local subnets besides the private ranges, such as `203.0.113.0/24`. */
  readonly subnets?: readonly string[] | undefined
  /** The local address to which it may still send DNS queries. */
  readonly nameServer?: string | undefined
  /** The local TCP servers to which it may still connect. */
  readonly servers?: readonly { readonly address: string; readonly port: number }[] | undefined
}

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
  /** The address that has the port `own`. @default the gateway's */
  readonly address?: string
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

export function numberOf(protocol: OpenPort['protocol']): number {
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
  /** The inbound UDP flows of a confined guest, which it may answer. */
  readonly #heard = new Recent<string, true>(FLOWS_KEPT)
  #closedSubnets: readonly ((address: number) => boolean)[] | undefined
  #nameServer: number | undefined
  #servers: readonly End[] = []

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
  admit({ own, guest, address, protocol = 'tcp' }: AdmittedSocket): () => void {
    const from = address === undefined ? this.#gateway : addressOf(address)
    const flow = `${numberOf(protocol)} ${flowOf(guest, { address: from, port: own })}`
    this.#admitted.add(flow)
    return () => void this.#admitted.delete(flow)
  }

  /** Lets the guest only answer local addresses. `undefined` lifts that limit. */
  confine(confinement: Confinement | undefined): void {
    const { subnets = [], nameServer, servers = [] } = confinement ?? {}
    this.#servers = servers.map(({ address, port }) => ({ address: addressOf(address), port }))
    this.#closedSubnets = confinement && [...PRIVATE_SUBNETS, ...subnets].map(networkOf)
    this.#nameServer = nameServer === undefined ? undefined : addressOf(nameServer)
  }

  /** Returns true if the guest may send this frame. */
  maySend(frame: Uint8Array): boolean {
    if (this.#closedSubnets === undefined) return true
    const packet = readPacket(frame)
    if (packet === undefined) return [ARP, RARP].includes(viewOf(frame).getUint16(12))
    const { protocol, part, from, to, bodyAt } = packet
    // An IP option could route the packet on to another address.
    if (bodyAt !== IP_AT + IP_BYTES_MIN) return false
    if (!this.#closedSubnets.some((has) => has(to.address))) return true
    const isServer = ({ address, port }: End): boolean => address === to.address && port === to.port
    const isForNames = to.address === this.#nameServer && to.port === DNS_PORT
    if (protocol === TCP)
      return part === 'whole' && (!isOpening(packet) || isForNames || this.#servers.some(isServer))
    if (part === 'later') return true
    if (protocol === ICMP) return ICMP_ANSWERS.includes(frame[bodyAt])
    return isForNames || this.#heard.get(flowOf(from.port, to)) === true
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
    if (this.#allows(packet)) {
      if (this.#closedSubnets && packet.protocol === UDP)
        this.#heard.set(flowOf(packet.to.port, packet.from), true)
      return true
    }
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
