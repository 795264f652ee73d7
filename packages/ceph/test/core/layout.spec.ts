import { expect, test } from 'vitest'
import { OBJECT_BYTES } from '../../src/constants.ts'
import { alignRanges, Layout } from '../../src/core/layout.ts'

test('each object that a range touches is data', () => {
  const layout = new Layout()
  layout.add({ offset: 2 * OBJECT_BYTES - 1, length: 2 })
  expect(layout.extents({ offset: 4_096, length: 3 * OBJECT_BYTES })).toEqual([
    { kind: 'hole', length: OBJECT_BYTES - 4_096 },
    { kind: 'data', length: 2 * OBJECT_BYTES },
    { kind: 'hole', length: 4_096 },
  ])
})

test('there are at most 4,096 extents', () => {
  const layout = new Layout()
  for (let at = 0; at < 4_097; at += 2) layout.add({ offset: at * OBJECT_BYTES, length: 1 })
  expect(layout.extents({ offset: 0, length: 4_097 * OBJECT_BYTES })).toHaveLength(4_096)
})

test('changes become ascending whole blocks of the disk', () => {
  const ranges = [95, 12, 200, 8].map((offset) => ({ offset, length: 7 }))
  expect(alignRanges(ranges, { blockBytes: 10, sizeBytes: 100 })).toEqual([
    { offset: 0, length: 20 },
    { offset: 90, length: 10 },
  ])
})
