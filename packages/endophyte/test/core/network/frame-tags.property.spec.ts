import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { addTag, splitByTag } from '../../../src/core/network/frame-tags.ts'

const withLength = (frame: Uint8Array): Buffer => Buffer.from([0, 0, 0, frame.length, ...frame])

test('the frames of two cards share one stream, and each card gets its own in order', async () => {
  const frame = fc.uint8Array({ minLength: 14, maxLength: 40 }).filter((one) => one[15] !== 0xff)
  await fc.assert(
    fc.property(fc.array(fc.tuple(frame.map(withLength), fc.boolean())), (all) => {
      const stream = all.map(([one, isSecond]) => (isSecond ? addTag(one, 0xfff) : one))
      const { untagged, others } = splitByTag(Buffer.concat(stream), 0xfff)
      const of = (card: boolean): Buffer =>
        Buffer.concat(all.flatMap(([one, isSecond]) => (isSecond === card ? [one] : [])))
      expect([Buffer.concat(others), Buffer.from(untagged)]).toEqual([of(false), of(true)])
    }),
  )
})

test('a frame without addresses is dropped', () => {
  expect(addTag(withLength(new Uint8Array(11)), 2)).toHaveLength(0)
})
