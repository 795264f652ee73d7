import { formatIpv4, isUnicast } from '@mycelium/interface/ipv4'
import { validFrames, selectFrames } from './core/frame-batch.ts'
import { ICMP, networkOf, readPacket } from './core/packet.ts'
import type { PasstWay } from './passt-types.ts'
import type { Segment } from './tap.ts'

const ECHO = 8

export interface EgressInit {
  /** The gateway's address, such as `10.77.0.1/24`. */
  readonly address: string
  /** Returns true if this guest's frame is a reply to a client that came through the interface. */
  readonly isAnswer: (guest: string, frame: Uint8Array) => boolean
}

/**
 * Adds Internet access (egress) to a segment. A TAP interface reaches the Internet only if its
 * machine forwards and masquerades. With this wrapper, connections that the guests of `passt` open
 * leave as if a local program had opened them. The result owns `segment` and `passt`.
 */
export function withEgress(segment: Segment, passt: PasstWay, init: EgressInit): Segment {
  const isNear = networkOf(init.address)
  const leaves = (frame: Uint8Array): boolean => {
    const packet = readPacket(frame)
    if (packet?.part !== 'whole') return false
    const { protocol, from, to, bodyAt } = packet
    if (isNear(to.address) || !isUnicast(to.address)) return false
    if (protocol === ICMP && frame[bodyAt] !== ECHO) return false
    return passt.carries(frame) && !init.isAnswer(formatIpv4(from.address), frame)
  }
  return {
    send: (frames) => {
      const batch = validFrames(frames)
      const out = batch && selectFrames(batch, leaves)
      const rest = batch && out ? selectFrames(batch, (frame) => !leaves(frame)) : batch
      if (out) passt.send(out.bytes)
      if (rest) segment.send(rest.bytes)
    },
    receive: (deliver, lost) => {
      for (const one of [segment, passt]) one.receive(deliver, lost)
    },
    close: () => {
      for (const one of [segment, passt]) one.close()
    },
  }
}
