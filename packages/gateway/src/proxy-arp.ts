import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { arpFrame, askedInArp, parseMac, type Station } from './core/ethernet.ts'
import { validFrames, selectFrames } from './core/frame-batch.ts'
import type { Segment } from './tap.ts'

/** A segment with proxy ARP, by which its gateway stands in for other gateways. */
export interface ProxyArpSegment extends Segment {
  /**
   * Replaces the IPv4 addresses for which this gateway answers ARP requests, so that guests send
   * their traffic here. New addresses are announced.
   *
   * @throws {RangeError} an address is malformed
   */
  standInFor(addresses: readonly string[]): void
  /** Announces `address` to the guests, whose ARP caches may still point to a stand-in. */
  announce(address: string): void
}

/**
 * Adds proxy ARP to a segment.
 * @param segment - the result takes ownership of it
 * @param mac - this gateway's MAC address on the segment
 */
export function withProxyArp(segment: Segment, mac: string): ProxyArpSegment {
  return new ProxyArp(segment, mac)
}

class ProxyArp implements ProxyArpSegment {
  readonly #segment: Segment
  readonly #mac: string
  #addresses: readonly string[] = []
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(segment: Segment, mac: string) {
    parseMac(mac)
    this.#segment = segment
    this.#mac = mac
  }

  standInFor(addresses: readonly string[]): void {
    addresses.forEach(ipv4Bytes)
    const before = this.#addresses
    this.#addresses = [...addresses]
    for (const address of addresses) if (!before.includes(address)) this.announce(address)
  }

  announce(address: string): void {
    const self = { mac: this.#mac, address }
    this.#deliver(arpFrame('request', self, self))
  }

  send(frames: Uint8Array): void {
    const batch = validFrames(frames)
    const others = batch && selectFrames(batch, (frame) => !this.#answers(frame))
    if (others) this.#segment.send(others.bytes)
  }

  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void {
    this.#deliver = deliver
    this.#segment.receive(deliver, lost)
  }

  close(): void {
    this.#segment.close()
  }

  #answers(frame: Uint8Array): boolean {
    if (this.#addresses.length === 0) return false
    const asked = askedInArp(frame)
    if (asked === undefined || !this.#addresses.includes(asked.address)) return false
    const self: Station = { mac: this.#mac, address: asked.address }
    this.#deliver(arpFrame('reply', self, asked.by))
    return true
  }
}
