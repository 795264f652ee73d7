import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ReferenceChoice, unwrittenReads } from '../../../src/core/disk/known-blocks.ts'

test('a read is kept exactly if no write overlaps it', async () => {
  const ranges = fc.array(fc.record({ offset: fc.nat(60), length: fc.integer({ min: 1, max: 9 }) }))
  await fc.assert(
    fc.property(ranges, ranges, (some, writes) => {
      const reads = some.map((range) => ({ ...range, digests: new Uint8Array() }))
      const expected = reads.filter((read) =>
        writes.every(
          ({ offset, length }) =>
            offset + length <= read.offset || offset >= read.offset + read.length,
        ),
      )
      expect(new Set(unwrittenReads(reads, writes))).toEqual(new Set(expected))
    }),
  )
})

test.each([
  [20_000, false],
  [80_000, true],
])('a disk that reads %i bytes a millisecond gets references: %s', (rate, expected) => {
  const choice = new ReferenceChoice()
  choice.arrived({ bytes: 10_000_000, ms: 100 }, { bytes: 0, ms: 0 }, 0)
  for (let at = 0; at < 1_000; at += 100) {
    expect(choice.refersToBlocks(at)).toBe(true)
    choice.arrived({ bytes: 50_000, ms: 110 }, { bytes: rate * 100, ms: 100 }, at)
  }
  expect(choice.refersToBlocks(1_000)).toBe(expected)
  expect(choice.refersToBlocks(31_000)).toBe(true)
})
