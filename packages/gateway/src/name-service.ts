import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { askNameServers, ownNameServers } from './ask-name-servers.ts'
import { truncated, failureOf, isQuestion } from './core/dns-message.ts'
import { isTo, parseMac } from './core/ethernet.ts'
import { validFrames, selectFrames } from './core/frame-batch.ts'
import { type Datagram, datagramFrame, PAYLOAD_BYTES_MAX, readDatagram } from './core/udp-frame.ts'
import type { ProxyArpSegment } from './proxy-arp.ts'

const DNS_PORT = 53
/** The most pending queries of all guests together. Further ones are dropped; resolvers retry. */
export const QUESTIONS_MAX = 256

export interface NameServiceInit {
  /** The gateway's MAC address. */
  readonly mac: string
  /** The gateway's IPv4 address. */
  readonly address: string
  /**
   * Resolves a DNS query to its response, or to undefined if no server responds.
   *
   * @default this machine's name servers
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
  return await askNameServers(question, await ownNameServers())
}

/**
 * Adds a DNS forwarder for guests to a segment. It listens on the gateway's address and on the
 * addresses for which the gateway does proxy ARP.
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
  #addresses: ReadonlySet<string>
  #deliver: (frames: Uint8Array) => void = () => {}
  #questions = 0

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
    this.#segment.close()
  }

  #takes(frame: Uint8Array): boolean {
    const datagram = isTo(frame, this.#mac) ? readDatagram(frame) : undefined
    if (datagram?.to.port !== DNS_PORT) return false
    if (!this.#addresses.has(datagram.to.address.join('.'))) return false
    const isAsked = isQuestion(datagram.payload) && this.#questions < QUESTIONS_MAX
    // Copy the frame, because its buffer may be reused before the response arrives.
    if (isAsked) void this.#answer(readDatagram(new Uint8Array(frame)) ?? datagram)
    return true
  }

  async #answer({ from, to, payload }: Datagram): Promise<void> {
    this.#questions++
    try {
      const answer = (await this.#ask(payload, from.address.join('.'))) ?? failureOf(payload)
      const fitting = answer.length <= PAYLOAD_BYTES_MAX ? answer : truncated(answer)
      this.#deliver(datagramFrame({ from: to, to: from, payload: fitting }))
    } finally {
      this.#questions--
    }
  }
}
