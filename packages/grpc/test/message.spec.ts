import * as fc from 'fast-check'
import Long from 'long'
import protobuf from 'protobufjs'
import { expect, it } from 'vitest'
import {
  bigInt64,
  bool,
  bytes,
  byteString,
  enumeration,
  int64,
  later,
  type Message,
  message,
  string,
} from '../src/index.ts'

// Under vitest, protobufjs does not find `Long` by itself, and would round large numbers.
protobuf.util.Long = Long
protobuf.configure()

const Theirs = protobuf
  .parse(
    `syntax = "proto3";
    enum Colour { RED = 0; GREEN = 1; }
    message Inner { bytes data = 1; string text = 2; }
    message All {
      int64 small = 1; int64 large = 2; bool flag = 3; repeated Colour colours = 4;
      repeated Inner inners = 5; Inner one = 6; bytes key = 300;
      fixed32 a = 7; fixed64 b = 8; string c = 9; int32 d = 10;
    }`,
  )
  .root.lookupType('All')

const Inner = message({ data: [1, bytes], text: [2, string] })
const Ours = message({
  small: [1, int64],
  large: [2, bigInt64],
  flag: [3, bool],
  colours: [4, enumeration(['RED', 'GREEN']), 'repeated'],
  inners: [5, Inner, 'repeated'],
  one: [6, Inner],
  key: [300, byteString],
})

const inner = fc.record({
  data: fc.constantFrom(0, 1, 125, 126, 16_381, 20_000).map((size) => new Uint8Array(size).fill(7)),
  text: fc.string({ unit: 'grapheme' }),
})
const all = fc.record({
  small: fc.maxSafeInteger(),
  large: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  flag: fc.boolean(),
  colours: fc.array(fc.constantFrom('RED', 'GREEN')),
  inners: fc.array(inner, { maxLength: 2 }),
  one: fc.option(inner, { nil: undefined }),
  key: fc.uint8Array().map((key) => Buffer.from(key).toString('latin1')),
})

it('binary and JSON encodings interoperate with protobufjs in both directions', async () => {
  const property = fc.property(all, (value) => {
    const read = Theirs.decode(Ours.encode(value))
    const json = Theirs.toObject(read, { longs: String, bytes: String, enums: String })
    expect(Ours.toJson(value)).toEqual(json)
    const unknown = { a: 1, b: 2, c: 'three', d: -4 }
    const written = Theirs.encode(Theirs.fromObject({ ...json, ...unknown })).finish()
    expect(Ours.toJson(Ours.decode(written))).toEqual(json)
    expect(Ours.toJson(Ours.fromJson(json, 0))).toEqual(json)
  })
  await fc.assert(property)
})

it('arbitrary bytes and JSON are decoded, or rejected with INVALID_ARGUMENT', async () => {
  const near = fc.tuple(all, fc.nat(), fc.nat(255)).map(([value, at, byte]) => {
    const encoded = Ours.encode(value)
    encoded[at % encoded.length] = byte
    return encoded
  })
  const names = fc.constantFrom('small', 'large', 'flag', 'colours', 'inners', 'one', 'key')
  const property = fc.property(
    fc.oneof(fc.uint8Array(), near),
    names,
    fc.jsonValue(),
    (given, name, json) => {
      for (const read of [() => Ours.decode(given), () => Ours.fromJson({ [name]: json }, 0)]) {
        try {
          read()
        } catch (error) {
          expect(error).toMatchObject({ status: 'INVALID_ARGUMENT' })
        }
      }
    },
  )
  await fc.assert(property, { numRuns: 300 })
})

it('messages can be nested at most 100 levels deep', () => {
  interface Chain {
    readonly next?: Chain | undefined
  }
  const Chain: Message<Chain> = message({ next: [1, later(() => Chain)] })
  const chain = (depth: number): Chain => (depth === 0 ? {} : { next: chain(depth - 1) })
  expect(Chain.decode(Chain.encode(chain(100)))).toEqual(chain(100))
  expect(Chain.toJson(Chain.fromJson(chain(100), 0))).toEqual(chain(100))
  expect(() => Chain.decode(Chain.encode(chain(101)))).toThrow('nested more than 100 times')
  expect(() => Chain.fromJson(chain(101), 0)).toThrow('nested more than 100 times')
})
