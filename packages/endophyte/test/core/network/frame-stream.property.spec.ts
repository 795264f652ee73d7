import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { FrameStream, STREAM_FRAME_BYTES_MAX } from '../../../src/core/network/frame-stream.ts'

function withLength(frame: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(4 + frame.length)
  new DataView(bytes.buffer).setUint32(0, frame.length)
  bytes.set(frame, 4)
  return bytes
}

test('returns whole frames in order, however the stream is split', async () => {
  const frames = fc.array(fc.uint8Array({ maxLength: 30 }), { maxLength: 12 })
  const cuts = fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 })
  await fc.assert(
    fc.property(frames, cuts, (all, lengths) => {
      const sent = Buffer.concat(all.map(withLength))
      const stream = new FrameStream()
      const ends = new Set(
        all.map((_, index) => Buffer.concat(all.slice(0, index + 1).map(withLength)).length),
      )
      let at = 0
      let told = Buffer.alloc(0)
      for (let index = 0; at < sent.length; index++) {
        const length = lengths[index % lengths.length] ?? 1
        const frames = stream.push(sent.subarray(at, at + length))
        at += length
        if (frames) told = Buffer.concat([told, frames])
        expect(told.length === 0 || ends.has(told.length)).toBe(true)
      }
      expect(told.equals(sent)).toBe(true)
    }),
  )
})

test("accepts QEMU's longest frame, and rejects a longer one by its length prefix", () => {
  const longest = withLength(new Uint8Array(STREAM_FRAME_BYTES_MAX))
  expect(new FrameStream().push(longest)).toEqual(longest)
  const length = withLength(new Uint8Array(STREAM_FRAME_BYTES_MAX + 1)).subarray(0, 4)
  expect(() => new FrameStream().push(length)).toThrow('QEMU sent a frame of 69633 bytes')
})
