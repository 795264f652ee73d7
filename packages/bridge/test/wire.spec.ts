import { expect, it } from 'vitest'
import { EXPORTS_MAX, OFFERS_BYTES_MAX } from '../src/constants.ts'
import { decodeOffers, encodeOffers } from '../src/wire.ts'

const offer = { name: 'web', type: 'tcp', port: 80, isHealthy: true, isConnectable: true }
const longest = (length: number) =>
  Array.from({ length }, (_, n) => ({
    ...offer,
    name: `${n}`.padEnd(63, 'a'),
    type: 'b'.repeat(63),
  }))

it('the longest list of exports fits its limit', () => {
  const line = encodeOffers(longest(EXPORTS_MAX))
  expect(line.length).toBeLessThan(OFFERS_BYTES_MAX)
  expect(decodeOffers(line)).toEqual(longest(EXPORTS_MAX))
})

it('the unknown fields of a later version are dropped', () => {
  expect(decodeOffers(JSON.stringify([{ ...offer, more: 1 }]))).toEqual([offer])
})

it.each([
  ['no list', {}],
  ['too many exports', longest(EXPORTS_MAX + 1)],
  ['a name twice', [offer, offer]],
  ['null', [null]],
  ['port 0', [{ ...offer, port: 0 }]],
  ['a type that is no name', [{ ...offer, type: 'a b' }]],
  ['health as text', [{ ...offer, isHealthy: 'true' }]],
])('a list of exports with %s is refused', (_, list) => {
  expect(() => decodeOffers(JSON.stringify(list))).toThrow('the other side of the bridge sent')
})
