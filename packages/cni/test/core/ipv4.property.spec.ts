import { formatIpv4 } from '@mycelium/interface/ipv4'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { formatRange, isIn, parseRange, type Range, without } from '../../src/core/ipv4.ts'

const range = fc.tuple(fc.nat(40), fc.nat(12)).map(([first, more]): Range => [first, first + more])

it('subtracting ranges leaves exactly the other addresses, in non-adjacent pieces', async () => {
  await fc.assert(
    fc.property(range, fc.array(range, { maxLength: 5 }), (whole, holes) => {
      const left = without(whole, holes)
      for (let address = 0; address < 54; address++) {
        const isLeft = isIn(whole, address) && !holes.some((hole) => isIn(hole, address))
        expect(left.filter((piece) => isIn(piece, address))).toHaveLength(Number(isLeft))
      }
      left.slice(1).forEach(([first], index) => expect(first - 1).toBeGreaterThan(left[index]![1]))
    }),
  )
})

it('a parsed range contains its address and round-trips through formatRange', async () => {
  await fc.assert(
    fc.property(fc.nat(2 ** 32 - 1), fc.nat(32), (address, bits) => {
      const read = parseRange(`${formatIpv4(address)}/${bits}`)!
      expect([isIn(read, address), read[1] - read[0] + 1]).toEqual([true, 2 ** (32 - bits)])
      expect(parseRange(formatRange(read))).toEqual(read)
    }),
  )
})
