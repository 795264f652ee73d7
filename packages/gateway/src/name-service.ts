import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { askNameServers, ownNameServers } from './ask-name-servers.ts'
import { cutOff, failureOf, isQuestion } from './core/dns-message.ts'
import { isTo, parseMac } from './core/ethernet.ts'
import { passingFrames, selectFrames } from './core/frame-batch.ts'
import { type Datagram, datagramFrame, PAYLOAD_BYTES_MAX, readDatagram } from './core/udp-frame.ts'
import type { StandInSegment } from './proxy-arp.ts'

const DNS_PORT = 53
/** Of all guests, under way: more are dropped, and asked again by whoever asked. */
export const QUESTIONS_MAX = 256

export interface NameServiceInit {
  /** Of the gateway's card. */
  readonly mac: string
  /** IPv4 address of the gateway. */
  readonly address: string
  /**
   * Answers a message of DNS; nothing: nobody can.
   *
   * @default whoever this machine asks
   */
  readonly ask?: (question: Uint8Array) => Promise<Uint8Array | undefined>
}

async function askOwnServers(question: Uint8Array): Promise<Uint8Array | undefined> {
  return await askNameServers(question, await ownNameServers())
}

/**
 * A segment whose gateway is a name server for guests: it hands their questions on, and nothing
 * else. It answers for the addresses too for which it stands in.
 *
 * @param segment - becomes the new segment's
 * @throws {RangeError} an address is malformed
 */
export function withNames(segment: StandInSegment, init: NameServiceInit): StandInSegment {
  return new NamingSegment(segment, init)
}

class NamingSegment implements StandInSegment {
  readonly #segment: StandInSegment
  readonly #mac: Uint8Array
  readonly #own: string
  readonly #ask: NonNullable<NameServiceInit['ask']>
  #addresses: ReadonlySet<string>
  #deliver: (frames: Uint8Array) => void = () => {}
  #questions = 0

  constructor(segment: StandInSegment, { mac, address, ask = askOwnServers }: NameServiceInit) {
    this.#segment = segment
    this.#mac = parseMac(mac)
    this.#own = ipv4Bytes(address).join('.')
    this.#addresses = new Set([this.#own])
    this.#ask = ask
  }

  standInFor(addresses: readonly string[]): void {
    this.#segment.standInFor(addresses)
    this.#addresses = new Set([this.#own, ...addresses])
  }

  announce(address: string): void {
    this.#segment.announce(address)
  }

  send(frames: Uint8Array): void {
    const batch = passingFrames(frames)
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
    // A copy: the frame's memory is not ours for so long.
    if (isAsked) void this.#answer(readDatagram(new Uint8Array(frame)) ?? datagram)
    return true
  }

  async #answer({ from, to, payload }: Datagram): Promise<void> {
    this.#questions++
    try {
      const answer = (await this.#ask(payload)) ?? failureOf(payload)
      const fitting = answer.length <= PAYLOAD_BYTES_MAX ? answer : cutOff(answer)
      this.#deliver(datagramFrame({ from: to, to: from, payload: fitting }))
    } finally {
      this.#questions--
    }
  }
}
