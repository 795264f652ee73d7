/** Builds and parses complete IP packets for tests. */
import assert from 'node:assert/strict'
import { viewOf } from '@mycelium/interface/bytes'
import {
  addressOf,
  type End,
  IP_AT,
  type Packet,
  readPacket,
  seal,
  TCP,
} from '../src/core/packet.ts'
import { ACK, segmentFrame } from '../src/core/tcp-segment.ts'

const TIMESTAMPS = [1, 1, 8, 10, 0, 0, 0, 5, 0, 0, 0, 7]

export const end = (address: string, port: number): End => ({ address: addressOf(address), port })

export function read(frame: Uint8Array | undefined): Packet {
  const packet = frame && readPacket(frame)
  assert(packet)
  return packet
}

export function packet(from: End, to: End, { protocol = TCP, flags = 0 } = {}): Packet {
  const frame = new Uint8Array(75)
  frame.set([8, 0, 0x45], 12)
  frame[23] = protocol
  frame[47] = flags
  for (const [side, { address, port }] of [from, to].entries()) {
    viewOf(frame).setUint32(26 + 4 * side, address)
    viewOf(frame).setUint16(34 + 2 * side, port)
  }
  return read(seal(frame))
}

/** Builds consecutive segments. Their sequence numbers and ids wrap after the first. */
export function transfer(
  ends: Pick<Packet, 'from' | 'to'>,
  sizes: readonly number[],
  flags: readonly number[] = [],
): Uint8Array[] {
  let sequence = 2 ** 32 - 100
  return sizes.map((size, at) => {
    const data = Uint8Array.from({ length: size }, (_, offset) => at + offset)
    const fields = { flags: flags[at] ?? ACK, sequence, options: TIMESTAMPS, data }
    const frame = segmentFrame(ends, fields)
    viewOf(frame).setUint16(IP_AT + 4, 0xffff + at)
    sequence += size
    return seal(frame)
  })
}
