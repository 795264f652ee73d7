import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { ByteReader, ByteWriter, UINT64_MAX, utf8Length, WireError } from '../src/core.ts'

const RUNS = 500
const BYTES_MAX = 1_000_000

const codePoint = fc
  .oneof(fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((point) => String.fromCodePoint(point))

const value = fc.oneof(
  fc.record({ type: fc.constant('number'), value: fc.oneof(fc.nat(300), fc.maxSafeNat()) }),
  fc.record({ type: fc.constant('bigint'), value: fc.bigInt(0n, UINT64_MAX) }),
  fc.record({ type: fc.constant('text'), value: fc.string({ unit: codePoint, maxLength: 99 }) }),
  fc.record({ type: fc.constant('bytes'), value: fc.uint8Array({ maxLength: 500 }) }),
  fc.record({ type: fc.constant('flag'), value: fc.boolean() }),
)

it('every value round-trips, whatever precedes it', async () => {
  await fc.assert(
    fc.property(fc.array(value), (values) => {
      const writer = new ByteWriter(1)
      for (const one of values) {
        if (one.type === 'number') writer.number(one.value)
        else if (one.type === 'bigint') writer.bigint(one.value)
        else if (one.type === 'text') writer.text(one.value, { max: 999 })
        else if (one.type === 'bytes') writer.bytes(one.value)
        else writer.flag(one.value)
      }
      const reader = new ByteReader(writer.result, BYTES_MAX)
      for (const { type, value: expected } of values) {
        if (type === 'text') expect(reader.text({ max: 999 })).toBe(expected)
        else if (type === 'bytes') expect(reader.view(999)).toEqual(expected)
        else expect(reader[type]()).toBe(expected)
      }
      reader.end()
    }),
    { numRuns: RUNS },
  )
})

it('utf8Length is the encoded length of a text, or undefined if it is ill-formed', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: codePoint }), fc.nat(0xffff), (text, unit) => {
      const half = text + String.fromCharCode(unit) + text
      for (const one of [text, half]) {
        const length = one.isWellFormed() ? new TextEncoder().encode(one).length : undefined
        expect(utf8Length(one)).toBe(length)
      }
    }),
    { numRuns: RUNS },
  )
})

it('arbitrary bytes are refused, or are the canonical encoding of a number', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 12 }), fc.nat(7), (bytes, high) => {
      bytes.forEach((byte, at) => (bytes[at] = at < high ? byte | 0x80 : byte))
      for (const type of ['number', 'bigint'] as const) {
        const reader = new ByteReader(bytes, BYTES_MAX)
        const writer = new ByteWriter()
        try {
          if (type === 'number') writer.number(reader.number())
          else writer.bigint(reader.bigint())
        } catch (error) {
          expect(error).toBeInstanceOf(WireError)
          continue
        }
        expect(writer.result).toEqual(bytes.subarray(0, reader.at))
      }
    }),
    { numRuns: RUNS },
  )
})
