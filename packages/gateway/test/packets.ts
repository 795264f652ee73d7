/** Builds and parses complete IP packets for tests. */
import assert from 'node:assert/strict'
import {
  addressOf,
  type End,
  type Packet,
  readPacket,
  seal,
  TCP,
  viewOf,
} from '../src/core/packet.ts'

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
