import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { FRAME_BYTES_MAX, FRAME_BYTES_MIN } from '../../src/constants.ts'
import { validFrames, readBatch, selectFrames } from '../../src/core/frame-batch.ts'
import { batch } from '../frames.ts'

const frames = fc.array(fc.uint8Array({ minLength: FRAME_BYTES_MIN, maxLength: 40 }), {
  minLength: 1,
  maxLength: 8,
})

test('selection returns the matching frames, in order', async () => {
  await fc.assert(
    fc.property(frames, fc.nat(255), (all, wanted) => {
      const isWanted = (_: unknown, index: number): boolean => ((wanted >> index) & 1) === 1
      let index = 0
      const selected = selectFrames(readBatch(batch(...all)), (frame) => {
        expect(frame).toEqual(all[index])
        return isWanted(frame, index++)
      })
      const kept = all.filter(isWanted)
      if (kept.length === 0) expect(selected).toBeUndefined()
      else expect(selected).toEqual({ bytes: batch(...kept), count: kept.length })
    }),
  )
})

test('a batch truncated at any point is refused', async () => {
  await fc.assert(
    fc.property(frames, fc.nat(), (all, cut) => {
      const bytes = batch(...all)
      const length = cut % bytes.length
      const ends = all.map((_, index) => batch(...all.slice(0, index)).length)
      fc.pre(!ends.includes(length))
      const refused = expect.objectContaining({ code: 'ERR_GATEWAY_MESSAGE' }) as unknown
      expect(() => readBatch(bytes.subarray(0, length))).toThrow(refused as Error)
      expect(() => validFrames(bytes.subarray(0, length))).toThrow(refused as Error)
    }),
  )
})

test('only frames between the minimum and maximum length are accepted', () => {
  const longest = new Uint8Array(FRAME_BYTES_MAX)
  expect(readBatch(batch(new Uint8Array(FRAME_BYTES_MIN), longest)).count).toBe(2)
  for (const size of [FRAME_BYTES_MIN - 1, FRAME_BYTES_MAX + 1, 0]) {
    const bad = batch(new Uint8Array(size), longest)
    expect(() => readBatch(bad)).toThrow('a batch of 2 frames has one of invalid length')
    expect(validFrames(bad)).toEqual({ bytes: batch(longest), count: 1 })
  }
  expect(() => readBatch(new Uint8Array(0))).toThrow('a batch of 0 frames')
  expect(validFrames(new Uint8Array(0))).toBeUndefined()
})
