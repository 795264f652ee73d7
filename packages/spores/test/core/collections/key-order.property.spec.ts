import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { compareKeys, isInRange, startOf } from '../../../src/core/collections/key-order.ts'
import { key, range } from '../../arbitrary.ts'

const RUNS = 500
const bytesOrder = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

const codePoint = fc
  .oneof(fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((point) => String.fromCodePoint(point))

it('keys sort by their UTF-8 bytes', async () => {
  const text = fc.oneof(key, fc.string({ unit: codePoint, maxLength: 4 }))
  await fc.assert(
    fc.property(text, text, text, (a, b, common) => {
      const [left, right] = [common + a, common + b]
      expect([compareKeys(left, right), compareKeys(left, left)].map(Math.sign)).toEqual([
        bytesOrder(left, right),
        0,
      ])
    }),
    { numRuns: RUNS },
  )
})

it('the keys in a range are contiguous from its start', async () => {
  await fc.assert(
    fc.property(range, fc.uniqueArray(key, { maxLength: 40 }), (one, keys) => {
      const sorted = keys.toSorted(bytesOrder)
      const inside = sorted.filter((each) => isInRange(one, each))
      const from = sorted.filter((each) => bytesOrder(startOf(one), each) <= 0)
      expect(from.slice(0, inside.length)).toEqual(inside)
      const expected = sorted.filter((each) => {
        if ('key' in one) return each === one.key
        if ('prefix' in one) return Buffer.from(each).indexOf(Buffer.from(one.prefix)) === 0
        return bytesOrder(one.start, each) <= 0 && bytesOrder(each, one.end) < 0
      })
      expect(inside).toEqual(expected)
    }),
    { numRuns: RUNS },
  )
})
