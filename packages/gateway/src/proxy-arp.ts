import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { arpFrame, askedInArp, parseMac, type Station } from './core/ethernet.ts'
import { passingFrames, selectFrames } from './core/frame-batch.ts'
import type { Segment } from './tap.ts'

/** A segment whose gateway may take the part of others. */
export interface StandInSegment extends Segment {
  /**
   * Answers guests for these IPv4 addresses from now on, and for no others, so that what they send
   * there comes here. Tells them of those that are new.
   *
   * @throws {RangeError} an address is malformed
   */
  standInFor(addresses: readonly string[]): void
  /** Tells guests that `address` is here: they may believe somebody who stood in for it. */
  announce(address: string): void
}

/**
 * @param segment - becomes the new segment's
 * @param mac - of this gateway's card there
 */
export function withStandIn(segment: Segment, mac: string): StandInSegment {
  return new AnsweringSegment(segment, mac)
}

class AnsweringSegment implements StandInSegment {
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
    const batch = passingFrames(frames)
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
