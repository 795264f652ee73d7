/**
 * The packet filter between the clients of a tunnel and the guests. The rules alone decide about
 * each TCP segment, so any gateway can continue a connection, and a changed rule acts at once.
 */
import { parseMac } from './ethernet.ts'
import { ICMP_ANSWERS, isOpening, numberOf, type OpenPort } from './firewall.ts'
import { ECHO, undelivered } from './icmp.ts'
import { addressOf, type End, ICMP, IP_AT, IP_BYTES_MIN, type Packet, TCP, UDP } from './packet.ts'
import { Recent } from './recent.ts'

/** How many UDP flows are remembered. A forgotten one returns with the client's next datagram. */
const FLOWS_KEPT = 8_192

/** A guest that some clients of a tunnel may reach. */
export interface TunnelTarget {
  /** Its IPv4 address. */
  readonly address: string
  readonly mac: string
  readonly ports: readonly Pick<OpenPort, 'protocol' | 'port'>[]
  /** The IPv4 addresses of those clients. */
  readonly clients: readonly string[]
}

interface Rule {
  readonly mac: Uint8Array
  readonly ports: ReadonlySet<string>
  readonly clients: ReadonlySet<number>
}

function flowOf(guest: End, client: End): string {
  return `${guest.address} ${guest.port} ${client.address} ${client.port}`
}

export class TunnelFilter {
  #rules = new Map<number, Rule>()
  readonly #asked = new Recent<string, true>(FLOWS_KEPT)

  /** Replaces the rules. @throws {RangeError} an address is malformed; then nothing has changed */
  allow(targets: readonly TunnelTarget[]): void {
    const ruleOf = ({ mac, ports, clients }: TunnelTarget): Rule => ({
      mac: parseMac(mac),
      ports: new Set(ports.map(({ protocol, port }) => `${numberOf(protocol)} ${port}`)),
      clients: new Set(clients.map(addressOf)),
    })
    this.#rules = new Map(targets.map((target) => [addressOf(target.address), ruleOf(target)]))
  }

  /** Returns the MAC address of the guest that may get this packet of a client, if any. */
  fromClient(packet: Packet): Uint8Array | undefined {
    const { protocol, from, to, frame, bodyAt } = packet
    const rule = this.#ruleFor(packet, { guest: to, client: from })
    if (rule && protocol === UDP) this.#asked.set(flowOf(to, from), true)
    if (protocol !== ICMP || frame[bodyAt] === ECHO) return rule?.mac
    const about = undelivered(packet)
    return about && rule?.ports.has(`${about.protocol} ${about.from.port}`) ? rule.mac : undefined
  }

  /** Returns true if this packet of a guest answers a client that may reach it. */
  isAnswer(packet: Packet): boolean {
    const { protocol, part, from, to, frame, bodyAt } = packet
    if (!this.#ruleFor(packet, { guest: from, client: to })) return false
    if (protocol === ICMP) return ICMP_ANSWERS.includes(frame[bodyAt])
    if (protocol === TCP) return !isOpening(packet)
    return part === 'later' || this.#asked.get(flowOf(from, to)) === true
  }

  #ruleFor(
    { protocol, part, bodyAt }: Packet,
    { guest, client }: { readonly guest: End; readonly client: End },
  ): Rule | undefined {
    // An IP option could route the packet on, and a TCP fragment could hide its flags.
    if (bodyAt !== IP_AT + IP_BYTES_MIN || (part !== 'whole' && protocol !== UDP)) return undefined
    const rule = this.#rules.get(guest.address)
    if (!rule?.clients.has(client.address)) return undefined
    const hasNoPort = protocol === ICMP || part === 'later'
    return hasNoPort || rule.ports.has(`${protocol} ${guest.port}`) ? rule : undefined
  }
}
