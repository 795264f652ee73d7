import { encode } from 'cborg'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  CAPABILITIES_MAX,
  MODULE_BYTES_MAX,
  REASON_CHARS_MAX,
  SLOTS_MAX,
  SPECIALTIES_MAX,
} from '../src/constants.ts'
import { TASK_LIMITS } from '../src/errors.ts'
import {
  decodeRequesterFrame,
  decodeWorkerFrame,
  encodeRequesterFrame,
  encodeWorkerFrame,
  type RequesterFrame,
  type WorkerFrame,
} from '../src/wire.ts'

const number = fc.nat()
const assignment = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER })
const bytes = fc.uint8Array({ maxLength: 64 })
const name = fc.string({ minLength: 1, maxLength: 16, unit: 'grapheme-ascii' })
const why = fc.string({ minLength: 1, maxLength: REASON_CHARS_MAX, unit: 'binary' })
const pages = fc.integer({ min: 1, max: 65_536 })
const timeoutMs = fc.integer({ min: 1, max: 3_600_000 })
const type = <T extends string>(value: T): fc.Arbitrary<T> => fc.constant(value)

const offer = fc.record({
  slots: fc.integer({ min: 1, max: SLOTS_MAX }),
  capabilities: fc.array(fc.record({ name, version: number }), { maxLength: CAPABILITIES_MAX }),
  specialties: fc.array(name, { maxLength: SPECIALTIES_MAX }),
  memoryPagesMax: pages,
  inputBytesMax: number.filter((value) => value <= 2 ** 26),
  timeoutMsMax: timeoutMs,
})
const answer = fc.oneof(
  fc.record({ type: type('output'), output: bytes }),
  fc.record({
    type: type('failure'),
    code: fc.stringMatching(/^ERR_[A-Z][A-Z0-9_]{0,59}$/),
    why,
  }),
  fc.record({
    type: type('limit'),
    what: fc.constantFrom(...TASK_LIMITS),
    got: number,
    max: number,
  }),
)
const workerFrame: fc.Arbitrary<WorkerFrame> = fc.oneof(
  fc.record({ type: type('offer'), offer }),
  fc.record({ type: type('load'), othersCount: number }),
  fc.record({ type: type('pong'), nonce: number }),
  fc.record({ type: type('answer'), assignment, answer }),
)
const requesterFrame: fc.Arbitrary<RequesterFrame> = fc.oneof(
  fc.record({ type: type('module'), bytes }),
  fc.record({
    type: type('task'),
    assignment,
    module: fc.stringMatching(/^[0-9a-f]{64}$/),
    timeoutMs,
    outputBytesMax: number.filter((value) => value <= 2 ** 26),
    input: bytes,
  }),
  fc.record({ type: type('withdraw'), assignment }),
  fc.record({ type: type('ping'), nonce: number }),
)

const refused = (why: RegExp): object =>
  expect.objectContaining({ code: 'ERR_TASKS_FRAME', message: expect.stringMatching(why) })

describe('frames', () => {
  it('round-trip through encoding and decoding', async () => {
    await fc.assert(
      fc.property(workerFrame, requesterFrame, (ofWorker, ofRequester) => {
        expect(decodeWorkerFrame(encodeWorkerFrame(ofWorker))).toEqual(ofWorker)
        expect(decodeRequesterFrame(encodeRequesterFrame(ofRequester))).toEqual(ofRequester)
      }),
    )
  })

  it('arbitrary or corrupted bytes decode as frames or fail with ERR_TASKS_FRAME', async () => {
    const damaged = fc
      .tuple(workerFrame, fc.nat(), fc.integer({ min: 0, max: 255 }), fc.boolean())
      .map(([frame, at, value, isCut]) => {
        const whole = encodeWorkerFrame(frame)
        whole[at % whole.length] = value
        return isCut ? whole.subarray(0, at % whole.length) : whole
      })
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 200 }), damaged), (body) => {
        for (const decode of [decodeWorkerFrame, decodeRequesterFrame]) {
          try {
            expect(decode(body)).toHaveProperty('type')
          } catch (error) {
            expect(error).toMatchObject({ code: 'ERR_TASKS_FRAME' })
          }
        }
      }),
      { numRuns: 500 },
    )
  })
})

const OFFER = {
  type: 'offer',
  version: 1,
  slots: 1,
  capabilities: [{ name: 'image', version: 1 }],
  specialties: [],
  memoryPagesMax: 1,
  inputBytesMax: 0,
  timeoutMsMax: 1,
}
const TASK = {
  type: 'task',
  assignment: 1,
  module: 'a'.repeat(64),
  timeoutMs: 1,
  outputBytesMax: 0,
  input: new Uint8Array(0),
}
const FAILURE = { type: 'failure', assignment: 1, code: 'ERR_X', why: 'so' }

describe('rejects from a worker', () => {
  it.each<readonly [string, object, RegExp]>([
    ['a list', [1], /not a map/],
    ['an unknown type', { type: 'task' }, /its type is unknown/],
    ['another version', { ...OFFER, version: 2 }, /version 2 is unknown/],
    ['no slots', { ...OFFER, slots: 0 }, /slots must be an integer from 1/],
    ['too many slots', { ...OFFER, slots: SLOTS_MAX + 1 }, /slots must/],
    ['an unknown field', { ...OFFER, price: 1 }, /unknown field/],
    ['capabilities that are no list', { ...OFFER, capabilities: 'all' }, /must be a list/],
    [
      'too many capabilities',
      { ...OFFER, capabilities: Array(CAPABILITIES_MAX + 1).fill(OFFER.capabilities[0]) },
      /list of at most 64/,
    ],
    ['a capability that is none', { ...OFFER, capabilities: [1] }, /not a map/],
    [
      'a capability with more',
      { ...OFFER, capabilities: [{ name: 'a', version: 1, x: 1 }] },
      /field/,
    ],
    ['too many specialties', { ...OFFER, specialties: Array(SPECIALTIES_MAX + 1).fill('a') }, /16/],
    ['a specialty without a name', { ...OFFER, specialties: [''] }, /must be a text/],
    [
      'a specialty with a long name',
      { ...OFFER, specialties: ['ä'.repeat(33)] },
      /at most 64 bytes/,
    ],
    ['a code that is none', { ...FAILURE, code: 'oops\n' }, /not an error code/],
    ['a long reason', { ...FAILURE, why: 'a'.repeat(4 * REASON_CHARS_MAX + 1) }, /at most 1024/],
    ['half a number', { type: 'pong', nonce: 0.5 }, /must be an integer/],
  ])('%s', (_, frame, reason) => {
    expect(() => decodeWorkerFrame(encode(frame))).toThrow(refused(reason))
  })
})

describe('rejects from a requester', () => {
  it.each<readonly [string, object, RegExp]>([
    ['an unknown type', { type: 'offer' }, /its type is unknown/],
    ['a hash that is none', { ...TASK, module: 'A'.repeat(64) }, /not a hash/],
    ['no time', { ...TASK, timeoutMs: 0 }, /timeoutMs/],
    ['an input that is no bytes', { ...TASK, input: 'abc' }, /input must be at most/],
    ['assignment zero', { ...TASK, assignment: 0 }, /assignment/],
    [
      'a long module',
      { type: 'module', bytes: new Uint8Array(MODULE_BYTES_MAX + 1) },
      /bytes must/,
    ],
  ])('%s', (_, frame, reason) => {
    expect(() => decodeRequesterFrame(encode(frame))).toThrow(refused(reason))
  })

  it('non-strict CBOR: a duplicate key, an indefinite length, a tag', () => {
    const ping = encodeRequesterFrame({ type: 'ping', nonce: 1 })
    expect(decodeRequesterFrame(ping)).toEqual({ type: 'ping', nonce: 1 })
    const entries = [...ping.subarray(1)]
    const type = [...encode({ type: 'ping' }).subarray(1)]
    for (const body of [
      [0xa3, ...entries, ...type],
      [0xbf, ...entries, 0xff],
      [0xc1, ...ping],
    ]) {
      expect(() => decodeRequesterFrame(Uint8Array.from(body))).toThrow(refused(/not strict CBOR/))
    }
  })
})
