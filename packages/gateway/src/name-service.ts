import { formatIpv4, ipv4Bytes } from '@mycelium/interface/ipv4'
import { ownResolverSettings, resolveQuery } from './ask-name-servers.ts'
import { DNS_PORT, failureOf, isQuestion, truncated } from './core/dns-message.ts'
import { DnsStreams } from './core/dns-streams.ts'
import { ipv4Target, isTo, parseMac } from './core/ethernet.ts'
import { batchOf, selectFrames, validFrames } from './core/frame-batch.ts'
import { IP_AT, IP_BYTES_MIN, readPacket, TCP } from './core/packet.ts'
import { readSegment, type TcpSegment, uint16At } from './core/tcp-segment.ts'
import { type Datagram, datagramFrame, PAYLOAD_BYTES_MAX, readDatagram } from './core/udp-frame.ts'
import type { ProxyArpSegment } from './proxy-arp.ts'

/** The offset of the destination port in a frame without IP options. */
const PORT_AT = IP_AT + IP_BYTES_MIN + 2
/** The most pending queries of all guests together. Further ones are dropped; resolvers retry. */
export const QUESTIONS_MAX = 256
/** A segment is sent again after one to two of these. Resolvers wait 5 s for a response. */
const RESEND_MS = 1_000

export interface NameServiceInit {
  /** The gateway's MAC address. */
  readonly mac: string
  /** The gateway's IPv4 address. */
  readonly address: string
  /**
   * Resolves a DNS query to its response, or to undefined if no server responds.
   *
   * @default this machine's name servers, with its search domains
   */
  readonly ask?: (question: Uint8Array) => Promise<Uint8Array | undefined>
  /**
   * Returns the response for a name that the gateway knows itself. Other queries go to `ask`.
   * `asker` is the IPv4 address of the guest.
   *
   * @default no name is known
   */
  readonly answerLocally?: (question: Uint8Array, asker: string) => Uint8Array | undefined
}

async function askOwnServers(question: Uint8Array): Promise<Uint8Array | undefined> {
  return await resolveQuery(question, await ownResolverSettings())
}

/**
 * Adds a DNS forwarder for guests to a segment. It listens by UDP and TCP, on the gateway's address
 * and on the addresses for which the gateway does proxy ARP.
 *
 * @param segment - the result takes ownership of it
 * @throws {RangeError} an address is malformed
 */
export function withNames(segment: ProxyArpSegment, init: NameServiceInit): ProxyArpSegment {
  return new DnsSegment(segment, init)
}

class DnsSegment implements ProxyArpSegment {
  readonly #segment: ProxyArpSegment
  readonly #mac: Uint8Array
  readonly #own: string
  readonly #ask: (question: Uint8Array, asker: string) => Promise<Uint8Array | undefined>
  readonly #streams = new DnsStreams()
  #addresses: ReadonlySet<string>
  #deliver: (frames: Uint8Array) => void = () => {}
  #questions = 0
  #resending: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(segment: ProxyArpSegment, init: NameServiceInit) {
    const { mac, address, ask = askOwnServers, answerLocally } = init
    this.#segment = segment
    this.#mac = parseMac(mac)
    this.#own = ipv4Bytes(address).join('.')
    this.#addresses = new Set([this.#own])
    this.#ask = async (question, asker) => answerLocally?.(question, asker) ?? (await ask(question))
  }

  standInFor(addresses: readonly string[]): void {
    this.#segment.standInFor(addresses)
    this.#addresses = new Set([this.#own, ...addresses])
  }

  announce(address: string): void {
    this.#segment.announce(address)
  }

  send(frames: Uint8Array): void {
    const batch = validFrames(frames)
    const others = batch && selectFrames(batch, (frame) => !this.#takes(frame))
    if (others) this.#segment.send(others.bytes)
  }

  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void {
    this.#deliver = deliver
    this.#segment.receive(deliver, lost)
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#resending)
    this.#segment.close()
  }

  #takes(frame: Uint8Array): boolean {
    if (uint16At(frame, PORT_AT) !== DNS_PORT || !isTo(frame, this.#mac)) return false
    const packet = readPacket(frame)
    if (packet?.to.port !== DNS_PORT || !this.#addresses.has(ipv4Target(frame) ?? '')) return false
    // Copy the frame, because its buffer may be reused before the response arrives.
    const datagram = readDatagram(new Uint8Array(frame))
    const segment = packet.protocol === TCP ? readSegment(packet) : undefined
    if (datagram) void this.#answerDatagram(datagram)
    if (segment) this.#answerSegment(segment)
    return (datagram ?? segment) !== undefined
  }

  async #answerDatagram({ from, to, payload }: Datagram): Promise<void> {
    const answer = await this.#resolve(payload, from.address.join('.'))
    if (answer === undefined) return
    const fitting = answer.length <= PAYLOAD_BYTES_MAX ? answer : truncated(answer)
    this.#deliver(datagramFrame({ from: to, to: from, payload: fitting }))
  }

  #answerSegment(segment: TcpSegment): void {
    const asker = formatIpv4(segment.packet.from.address)
    const { frames, queries = [] } = this.#streams.take(segment)
    this.#sendSegments(frames)
    for (const { stream, query } of queries)
      void this.#resolve(query, asker).then((one) =>
        this.#sendSegments(this.#streams.answer(stream, one)),
      )
  }

  #sendSegments(frames: readonly Uint8Array[]): void {
    if (frames.length > 0) this.#deliver(batchOf(frames))
    if (this.#isClosed || this.#resending || !this.#streams.isWaiting) return
    this.#resending = setTimeout(() => {
      this.#resending = undefined
      this.#sendSegments(this.#streams.resend())
    }, RESEND_MS).unref()
  }

  /** Returns undefined for a message that is dropped. */
  async #resolve(message: Uint8Array, asker: string): Promise<Uint8Array | undefined> {
    if (!isQuestion(message) || this.#questions >= QUESTIONS_MAX) return undefined
    this.#questions++
    try {
      return (await this.#ask(message, asker)) ?? failureOf(message)
    } finally {
      this.#questions--
    }
  }
}
