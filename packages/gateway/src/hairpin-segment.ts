import { isTo, parseMac } from './core/ethernet.ts'
import { batchOf, selectFrames, validFrames } from './core/frame-batch.ts'
import { Hairpin } from './core/hairpin.ts'
import type { PublishedPort } from './core/nat.ts'
import { readPacket } from './core/packet.ts'
import type { Segment } from './tap.ts'

/** A segment whose guests reach their own published ports at their LAN address. */
export interface HairpinSegment extends Segment {
  /**
   * Replaces the published ports. Call it on every gateway of a guest, with the address at which
   * the LAN reaches the guest now.
   *
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  publish(ports: readonly PublishedPort[]): void
}

/**
 * Adds hairpin NAT to a segment. Every gateway sees each frame, so only the one that the guest uses
 * as its router returns it, and the others drop it.
 *
 * @param segment - the result takes ownership of it
 * @param mac - this gateway's MAC address on the segment
 * @throws {RangeError} `mac` is malformed
 */
export function withHairpin(segment: Segment, mac: string): HairpinSegment {
  const [hairpin, own] = [new Hairpin(), parseMac(mac)]
  let deliver: (frames: Uint8Array) => void = () => {}
  return {
    publish: (ports) => hairpin.publish(ports),
    send: (frames) => {
      if (hairpin.isEmpty) return segment.send(frames)
      const returned: Uint8Array[] = []
      const leaves = (frame: Uint8Array): boolean => {
        const packet = readPacket(frame)
        const back = packet && hairpin.fromGuest(packet)
        if (back && isTo(frame, own)) returned.push(back)
        return back === undefined
      }
      const batch = validFrames(frames)
      const others = batch && selectFrames(batch, leaves)
      if (others) segment.send(others.bytes)
      if (returned.length > 0) deliver(batchOf(returned))
    },
    receive: (listener, lost) => {
      deliver = listener
      segment.receive(listener, lost)
    },
    close: () => segment.close(),
  }
}
