import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { finishedFrames } from '../../src/core/offload.ts'
import { seal } from '../../src/core/packet.ts'
import { joinSegments, RUN_BYTES_MAX, SEGMENT_BYTES_MIN } from '../../src/core/segment-runs.ts'
import { ACK, FIN, PUSH } from '../../src/core/tcp-segment.ts'
import { end, transfer } from '../packets.ts'

const ENDS = { from: end('192.0.2.240', 80), to: end('192.0.2.2', 40_000) }
const HEADERS_BYTES = 66

/** Returns the frames that each system call puts on the wire. */
function sent(frames: readonly Uint8Array[], mayJoin = true) {
  return joinSegments(frames, () => mayJoin).map(({ bytes, isJoined }) =>
    isJoined ? finishedFrames(bytes) : [bytes],
  )
}

const counts = (frames: readonly Uint8Array[]) => sent(frames).map(({ length }) => length)
const hex = (frames: readonly Uint8Array[]) => frames.map((one) => Buffer.from(one).toString('hex'))

it('splitting gives the same frames, whatever their sizes and flags', async () => {
  const size = fc.constantFrom(600, 600, 600, 600, 601, 599, 1, 0)
  const flags = fc.constantFrom(ACK, ACK, ACK, ACK, ACK | PUSH, ACK | FIN, ACK | 0x80)
  await fc.assert(
    fc.property(fc.array(size), fc.array(flags), (sizes, all) => {
      const frames = transfer(ENDS, sizes, all)
      expect(hex(sent(frames).flat())).toEqual(hex(frames))
    }),
  )
})

it('splitting gives the same frames if any one bit of the headers differs', () => {
  for (let bit = 0; bit < 8 * HEADERS_BYTES; bit++) {
    const frames = transfer(ENDS, [600, 600, 600])
    const changed = frames[1]!
    changed[bit >> 3]! ^= 1 << (bit % 8)
    seal(changed)
    expect(hex(sent(frames).flat()), `bit ${bit}`).toEqual(hex(frames))
  }
})

it('ends a run after a short segment or a push', () => {
  expect(counts(transfer(ENDS, [600, 600, 5, 600, 600]))).toEqual([3, 2])
  expect(counts(transfer(ENDS, [600, 600, 600, 600], [ACK, ACK | PUSH]))).toEqual([2, 2])
})

it('joins only within its limits, and only where it may', () => {
  const full = Array.from({ length: 65 }, () => 1_000)
  const rest = RUN_BYTES_MAX - HEADERS_BYTES - 65_000
  expect(counts(transfer(ENDS, [...full, rest]))).toEqual([66])
  expect(counts(transfer(ENDS, [...full, rest + 1]))).toEqual([65, 1])
  expect(counts(transfer(ENDS, [SEGMENT_BYTES_MIN, 1]))).toEqual([2])
  expect(counts(transfer(ENDS, [SEGMENT_BYTES_MIN - 1, 1]))).toEqual([1, 1])
  expect(sent(transfer(ENDS, [600, 600]), false)).toHaveLength(2)
})
