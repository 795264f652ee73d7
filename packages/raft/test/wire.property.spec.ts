import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  decodeMessage,
  decodeRecord,
  describeMessage,
  encodeMessage,
  encodeRecord,
  WireError,
} from '../src/index.ts'
import { message, record } from './arbitrary.ts'

const RUNS = 1_000

/** Checks that `bytes` either re-encode to themselves or are rejected with a {@link WireError}. */
function isCanonical<T>(
  bytes: Uint8Array,
  { decode, encode }: { decode: (bytes: Uint8Array) => T; encode: (value: T) => Uint8Array },
): void {
  let value: T
  try {
    value = decode(bytes)
  } catch (error) {
    expect(error).toBeInstanceOf(WireError)
    return
  }
  expect(encode(value)).toEqual(bytes)
}
const messages = { decode: decodeMessage, encode: encodeMessage }
const records = { decode: decodeRecord, encode: encodeRecord }

it('every message round-trips, and has a description', async () => {
  await fc.assert(
    fc.property(message, (one) => {
      expect(decodeMessage(encodeMessage(one))).toEqual(one)
      expect(describeMessage(one)).toMatch(/->/)
    }),
    { numRuns: RUNS },
  )
})

it('every record round-trips', async () => {
  await fc.assert(
    fc.property(record, (one) => {
      expect(decodeRecord(encodeRecord(one))).toEqual(one)
    }),
    { numRuns: RUNS },
  )
})

it('altered bytes are refused, or are the canonical encoding of another value', async () => {
  const changed = fc.tuple(fc.nat(), fc.nat(255), fc.nat(3))
  await fc.assert(
    fc.property(
      message,
      record,
      fc.array(changed, { minLength: 1, maxLength: 3 }),
      (a, b, list) => {
        for (const [original, codec] of [
          [encodeMessage(a), messages],
          [encodeRecord(b), records],
        ] as const) {
          let bytes = original
          for (const [where, value, way] of list) {
            const at = where % (bytes.length + 1)
            const rest = bytes.subarray(way === 0 ? at : at + 1)
            bytes = Uint8Array.from([
              ...bytes.subarray(0, at),
              ...(way < 3 ? [value] : []),
              ...rest,
            ])
          }
          isCanonical<never>(bytes, codec as never)
        }
      },
    ),
    { numRuns: RUNS },
  )
})

it('any bytes are refused or canonical', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      isCanonical(bytes, messages)
      isCanonical(bytes, records)
    }),
    { numRuns: 5 * RUNS },
  )
})
