import type { NodeId } from '@mycelium/interface'
import { LEASE_RECORD_BYTES_MAX } from '@mycelium/lease/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  decodeLeaseMessage,
  encodeLeaseMessage,
  isForLeaseClient,
  LEASE_MESSAGE_BYTES_MAX,
  type LeaseMessage,
} from '../../src/leases/lease-wire.ts'

const count = fc.nat({ max: Number.MAX_SAFE_INTEGER })
const node = fc.string({ minLength: 1, maxLength: 40 }).map((name) => name as NodeId)
const token = fc.uint8Array({ minLength: 32, maxLength: 32 })
const name = fc.string({ minLength: 1, maxLength: 60 })
const record = fc.uint8Array({ maxLength: 200 })
const epoch = fc.bigInt({ min: 0n, max: 2n ** 63n })

const message: fc.Arbitrary<LeaseMessage> = fc.oneof(
  fc.record({ type: fc.constant('hello' as const), link: count, beat: count }),
  fc.record({
    type: fc.constant('welcome' as const),
    link: count,
    beat: count,
    received: count,
    sent: count,
  }),
  fc.constant({ type: 'elsewhere' as const }),
  fc.record({ type: fc.constant('elsewhere' as const), leader: node }),
  fc.record({
    type: fc.constant('client' as const),
    link: count,
    frame: fc.oneof(
      fc.record({ cancel: count }),
      fc.record({ id: count, request: fc.record({ op: fc.constant('read' as const), name }) }),
      fc.record({
        id: count,
        request: fc.record({
          op: fc.constant('acquire' as const),
          name,
          holder: node,
          token,
          ttlMs: fc.integer({ min: 100, max: 60_000 }),
          record,
          wait: fc.boolean(),
        }),
      }),
    ),
  }),
  fc.record({
    type: fc.constant('server' as const),
    link: count,
    frame: fc.record({
      id: count,
      reply: fc.oneof(
        fc.record({ kind: fc.constant('granted' as const), epoch }),
        fc.record({ kind: fc.constant('renewed' as const) }),
        fc.record({ kind: fc.constant('refused' as const), why: fc.constant('held' as const) }),
      ),
    }),
  }),
)

function codeOf(bytes: Uint8Array): unknown {
  try {
    decodeLeaseMessage(bytes)
    return 'decoded'
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error
  }
}

const CODES = ['decoded', 'ERR_SPORES_WIRE', 'ERR_LEASE_FRAME']

describe('lease link messages', () => {
  it('round-trip', async () => {
    await fc.assert(
      fc.property(message, (one) => {
        expect(decodeLeaseMessage(encodeLeaseMessage(one))).toEqual(one)
      }),
    )
  })

  it('identify the receiving side by their first byte', async () => {
    await fc.assert(
      fc.property(message, (one) => {
        const isFromServer = ['welcome', 'elsewhere', 'server'].includes(one.type)
        expect(isForLeaseClient(encodeLeaseMessage(one))).toBe(isFromServer)
      }),
    )
    expect(isForLeaseClient(new Uint8Array())).toBe(false)
    expect(isForLeaseClient(Uint8Array.of(200))).toBe(false)
  })

  it('are refused with an error code when truncated, extended or altered', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), fc.integer({ min: 0, max: 255 }), (one, at, byte) => {
        const bytes = encodeLeaseMessage(one)
        for (let length = 0; length < bytes.length; length++) {
          expect(codeOf(bytes.subarray(0, length))).not.toBe('decoded')
          expect(CODES).toContain(codeOf(bytes.subarray(0, length)))
        }
        expect(codeOf(Uint8Array.of(...bytes, 0))).toBe('ERR_SPORES_WIRE')
        const changed = bytes.slice()
        changed[at % bytes.length] = byte
        expect(CODES).toContain(codeOf(changed))
      }),
      { numRuns: 50 },
    )
  })

  it('throw no other error on arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        expect(CODES).toContain(codeOf(bytes))
      }),
    )
  })

  it('are bounded: the longest frame fits, one byte more is refused', () => {
    const longest = encodeLeaseMessage({
      type: 'client',
      link: Number.MAX_SAFE_INTEGER,
      frame: {
        id: Number.MAX_SAFE_INTEGER,
        request: {
          op: 'acquire',
          name: 'n'.repeat(256),
          holder: 'h'.repeat(128) as NodeId,
          token: new Uint8Array(32),
          ttlMs: 60_000,
          record: new Uint8Array(LEASE_RECORD_BYTES_MAX),
          wait: true,
          expectVersion: 2n ** 64n - 1n,
        },
      },
    })
    expect(longest.length).toBeLessThanOrEqual(LEASE_MESSAGE_BYTES_MAX)
    expect(codeOf(longest)).toBe('decoded')
    expect(codeOf(new Uint8Array(LEASE_MESSAGE_BYTES_MAX + 1))).toBe('ERR_SPORES_WIRE')
  })
})
