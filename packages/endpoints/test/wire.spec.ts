import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { DATA_BYTES_MAX, STREAM_ID_MAX, WINDOW_BYTES_MAX } from '../src/constants.ts'
import type { MuxFrame, ResetCode } from '../src/core/mux-types.ts'
import { StreamFrameError } from '../src/errors.ts'
import {
  BUNDLE_BYTES_MAX,
  decodeFrame,
  decodeFrames,
  encodeBundle,
  encodeFrame,
} from '../src/wire.ts'

const CODES: readonly ResetCode[] = [
  'unknown-service',
  'not-allowed',
  'unreachable',
  'busy',
  'aborted',
]
const id = fc.oneof(fc.integer({ min: 1, max: 2 ** 20 }), fc.constant(STREAM_ID_MAX))
const part = fc.uint8Array({ minLength: 1, maxLength: 100 })
const frame: fc.Arbitrary<MuxFrame> = fc.oneof(
  fc.record({ type: fc.constantFrom('open' as const, 'accept' as const, 'end' as const), id }),
  fc.record({ type: fc.constant('open' as const), id, label: fc.string({ maxLength: 255 }) }),
  fc.record({ type: fc.constant('reset' as const), id, code: fc.constantFrom(...CODES) }),
  fc.record({
    type: fc.constant('credit' as const),
    id,
    bytes: fc.integer({ min: 1, max: WINDOW_BYTES_MAX }),
  }),
  fc.record({
    type: fc.constant('data' as const),
    id,
    isStarved: fc.boolean(),
    parts: fc.array(part, { minLength: 1, maxLength: 3 }),
  }),
)

const bytesOf = (made: MuxFrame): Buffer => Buffer.concat(encodeFrame(made))
const head = (type: number, flags = 0, stream = 1): number[] => [
  type,
  flags,
  stream & 0xff,
  stream >> 8,
  0,
  0,
  0,
  0,
]

describe('stream frames', () => {
  it('round-trip through encoding and decoding', async () => {
    await fc.assert(
      fc.property(frame, (made) => {
        const expected =
          made.type === 'data' ? { ...made, parts: [Buffer.concat(made.parts)] } : made
        const got = decodeFrame(bytesOf(made))
        const plain =
          got.type === 'data' ? { ...got, parts: [Buffer.from(got.parts[0] ?? [])] } : got
        expect(plain).toEqual(expected)
      }),
    )
  })

  it('have the documented layout', () => {
    const parts = [Uint8Array.of(1), Uint8Array.of(2, 3)]
    const data = bytesOf({ type: 'data', id: 0x060504030201, isStarved: true, parts })
    expect(data.toString('hex')).toBe('0301010203040506' + '010203')
    expect(bytesOf({ type: 'credit', id: 1, bytes: 0x010203 }).toString('hex')).toBe(
      '0600010000000000' + '03020100',
    )
    expect(bytesOf({ type: 'reset', id: 1, code: 'aborted' }).toString('hex')).toBe(
      '0500010000000000' + '04',
    )
    const simple = ['open', 'accept', 'end'] as const
    expect(simple.map((type) => bytesOf({ type, id: 2 }).toString('hex'))).toEqual([
      '0100020000000000',
      '0200020000000000',
      '0400020000000000',
    ])
  })

  it.each([
    ['nothing', []],
    ['half a head', head(1).slice(0, 7)],
    ['an unknown type', head(7)],
    ['type 0', head(0)],
    ['stream 0', head(1, 0, 0)],
    ['flags of an open', head(1, 1)],
    ['unknown flags of data', [...head(3, 2), 1]],
    ['data without bytes', head(3)],
    ['data one byte too long', [...head(3), ...new Uint8Array(DATA_BYTES_MAX + 1)]],
    ['an open with a body', [...head(1), 0]],
    ['a label one byte too long', [...head(8), ...new Uint8Array(256)]],
    ['a reset without a code', head(5)],
    ['an unknown code', [...head(5), 5]],
    ['a credit of nothing', [...head(6), 0, 0, 0, 0]],
    ['a credit above any window', [...head(6), 1, 0, 0, 1]],
    ['half a credit', [...head(6), 1, 0, 0]],
  ])('refuses %s', (_, bytes) => {
    expect(() => decodeFrame(Uint8Array.from(bytes))).toThrow(StreamFrameError)
  })

  it('accepts values at the limits', () => {
    const longest = Uint8Array.from([...head(3), ...new Uint8Array(DATA_BYTES_MAX)])
    expect(decodeFrame(longest).type).toBe('data')
    expect(decodeFrame(Uint8Array.from([...head(6), 0, 0, 0, 1]))).toMatchObject({
      bytes: WINDOW_BYTES_MAX,
    })
  })

  it('corrupted frames decode as other frames or throw only StreamFrameError', async () => {
    const damaged = fc.tuple(frame, fc.nat(), fc.integer({ min: 0, max: 255 }), fc.nat())
    await fc.assert(
      fc.property(damaged, ([made, at, value, cut]) => {
        const bytes = bytesOf(made)
        bytes[at % Math.min(bytes.byteLength, 12)] = value
        const short = bytes.subarray(0, bytes.byteLength - (cut % 3))
        try {
          const got = decodeFrame(short)
          expect(bytesOf(got).equals(short)).toBe(true) // Each frame has only one encoding.
        } catch (error) {
          expect(error).toBeInstanceOf(StreamFrameError)
        }
      }),
      { numRuns: 20_000 },
    )
  })
})

describe('bundles', () => {
  it('round-trip their frames, which share no buffer after decoding', async () => {
    await fc.assert(
      fc.property(fc.array(frame, { minLength: 1 }), (made) => {
        const bundle = encodeBundle(made.map(encodeFrame))
        const got = decodeFrames(bundle)
        expect(got.map(bytesOf)).toEqual(made.map(bytesOf))
        for (const one of got) {
          if (one.type === 'data') expect(one.parts[0]?.buffer.byteLength).toBe(bytesOf(one).length)
        }
      }),
    )
  })

  it('have the documented layout', () => {
    const bundle = encodeBundle([encodeFrame({ type: 'end', id: 1 })])
    expect([...bundle]).toEqual([7, 8, 0, ...head(4)])
  })

  it.each([
    ['half a length', [7, 0]],
    ['half a frame', [7, 9, 0, ...head(3)]],
    ['an empty frame', [7, 0, 0]],
    ['a bundle', [7, 11, 0, 7, 8, 0, ...head(4)]],
  ])('with %s are refused', (_, bytes) => {
    expect(() => decodeFrames(Uint8Array.from(bytes))).toThrow(StreamFrameError)
  })

  it('have a size limit', () => {
    const of = (bytes: number): Uint8Array => {
      const parts = [new Uint8Array(bytes - 11)]
      return encodeBundle([encodeFrame({ type: 'data', id: 1, isStarved: false, parts })])
    }
    expect(decodeFrames(of(BUNDLE_BYTES_MAX))).toHaveLength(1)
    expect(() => decodeFrames(of(BUNDLE_BYTES_MAX + 1))).toThrow(StreamFrameError)
  })
})
