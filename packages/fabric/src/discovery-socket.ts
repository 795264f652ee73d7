/**
 * Sends and receives mDNS over IPv4 on a fixed set of interfaces. The records are those of libp2p's
 * mDNS specification: a PTR record for the service, and a TXT record with `dnsaddr=<multiaddr>`.
 */
import { createSocket, type RemoteInfo } from 'node:dgram'
import type { NodeId } from '@mycelium/interface'
import multicastDns from 'multicast-dns'
import { interfaceTo, type LanInterface } from './lan-interfaces.ts'

/** These four values come from RFC 6762, sections 3, 11 and 10. */
const GROUP = '224.0.0.251'
const PORT = 5_353
const HOPS = 255
const RECORD_TTL_S = 120
/** The maximum number of questions or records that are read from one packet. */
const RECORDS_MAX = 32
const DNSADDR = /^dnsaddr=\/ip4\/([\d.]+)\/tcp\/([1-9]\d{0,4})\/p2p\/(12D3KooW[1-9A-Za-z]{44})$/
const PORT_MAX = 65_535

/** A node that answered. Any device on the LAN can fake one. */
export interface LanAnswer {
  /** The name that it answered for. */
  readonly name: string
  readonly peer: NodeId
  /** The IPv4 address from which the answer came. */
  readonly host: string
  readonly port: number
}

interface Listener {
  /** `via` is the address of the interface on the sender's subnet. */
  query(name: string, via: string): void
  answer(answer: LanAnswer): void
  /** The port cannot be opened, so this socket stays silent. */
  failed(error: Error): void
}

export class DiscoverySocket {
  readonly #socket = createSocket({ type: 'udp4', reuseAddr: true })
  readonly #mdns: multicastDns.MulticastDNS
  readonly #interfaces: readonly LanInterface[]
  /** Packets are sent one at a time, because the outgoing interface is an option of the socket. */
  #sending: Promise<void>

  constructor(interfaces: readonly LanInterface[], listener: Listener) {
    this.#interfaces = interfaces
    // Binding to the group address leaves unicast packets to other responders, such as Avahi.
    this.#mdns = multicastDns({ socket: this.#socket, port: PORT, bind: GROUP, multicast: false })
    this.#sending = new Promise((resolve) => this.#mdns.once('ready', resolve))
    this.#socket.once('listening', () => this.#join())
    this.#mdns.on('error', (error: Error) => listener.failed(error))
    this.#mdns.on('query', ({ questions = [] }, from) => {
      const via = this.#via(from)
      if (via === undefined) return
      for (const { name } of questions.slice(0, RECORDS_MAX)) listener.query(name, via)
    })
    this.#mdns.on('response', (response, from) => {
      if (this.#via(from) === undefined) return
      for (const answer of answersIn(response, from.address)) listener.answer(answer)
    })
  }

  /** Asks for a name on every interface. */
  ask(name: string): void {
    for (const { address } of this.#interfaces) {
      this.#send(address, (sent) => this.#mdns.query(name, 'PTR', sent))
    }
  }

  /** Answers on the interface whose address is `host`. */
  answer({ name, peer, host, port }: LanAnswer): void {
    const instance = `${peer}.${name}`
    const data = `dnsaddr=/ip4/${host}/tcp/${port}/p2p/${peer}`
    const answers: multicastDns.ResponseOutgoingPacket['answers'] = [
      { name, type: 'PTR', ttl: RECORD_TTL_S, data: instance },
      { name: instance, type: 'TXT', ttl: RECORD_TTL_S, data },
    ]
    this.#send(host, (sent) => this.#mdns.respond(answers, sent))
  }

  close(): void {
    this.#mdns.destroy()
  }

  #join(): void {
    this.#socket.setMulticastTTL(HOPS)
    for (const { address } of this.#interfaces) {
      try {
        this.#socket.addMembership(GROUP, address)
      } catch {
        // The interface has gone, or has joined already under another of its addresses.
      }
    }
  }

  /** Naming the interface makes multicast work on each of them, and without a default route. */
  #send(via: string, send: (sent: () => void) => void): void {
    const next = (): Promise<void> =>
      new Promise((resolve) => {
        this.#socket.setMulticastInterface(via)
        send(() => resolve())
      })
    // A packet for an interface that has gone is lost like any other.
    this.#sending = this.#sending.then(next).catch(() => {})
  }

  /** Ignores senders outside the local subnets, and one-shot resolvers (sections 11 and 6.7). */
  #via({ address, port }: RemoteInfo): string | undefined {
    return port === PORT ? interfaceTo(this.#interfaces, address)?.address : undefined
  }
}

/** Accepts only the sender's own address, so that an answer cannot direct dials at a third host. */
function answersIn(response: multicastDns.ResponsePacket, sender: string): LanAnswer[] {
  const { answers = [], additionals = [] } = response
  return [...answers, ...additionals].slice(0, RECORDS_MAX).flatMap((record) => {
    if (record.type !== 'TXT') return []
    const [, host, port, peer] = DNSADDR.exec(String(record.data)) ?? []
    if (host !== sender || Number(port) > PORT_MAX) return []
    const name = record.name.slice(record.name.indexOf('.') + 1)
    return { name, peer: peer as NodeId, host, port: Number(port) }
  })
}
