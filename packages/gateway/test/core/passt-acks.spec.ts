import { expect, it } from 'vitest'
import { addMissingAck } from '../../src/core/passt-acks.ts'
import { ACK, FIN, RESET, segmentFrame, SYN } from '../../src/core/tcp-segment.ts'

const ends = { from: { address: 0xc0_00_02_f0, port: 80 }, to: { address: 0x0a_4d_00_02, port: 9 } }
const frameOf = (flags: number) => segmentFrame(ends, { flags, sequence: 7, ack: 5, window: 1 })

it.each([
  ['a window update without flags', 0, ACK],
  ['a bare FIN', FIN, FIN | ACK],
  ['an acknowledgment', ACK, ACK],
  ['a SYN', SYN, SYN],
  ['a reset', RESET, RESET],
])('gives %s the right flags and checksum', (_, flags, expected) => {
  const frame = frameOf(flags)
  addMissingAck(frame)
  expect(frame).toEqual(frameOf(expected))
})
