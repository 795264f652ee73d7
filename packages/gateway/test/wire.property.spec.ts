import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readBatch } from '../src/core/frame-batch.ts'
import type { GatewayMessage, HostMessage } from '../src/core/gateway-port.ts'
import {
  decodeGatewayMessage,
  decodeHostMessage,
  encodeGatewayMessage,
  encodeHostMessage,
} from '../src/wire.ts'
import { batch, packet } from './frames.ts'

const fencing = fc.bigInt({ min: 1n, max: 2n ** 64n - 1n })
const number = fc.maxSafeNat()
const frames = fc
  .array(fc.nat(2 ** 32 - 1), { minLength: 1, maxLength: 4 })
  .map((marks) => readBatch(batch(...marks.map((mark) => packet({ mark })))))

const hostMessage: fc.Arbitrary<HostMessage> = fc.oneof(
  fc.record({ type: fc.constant('activate' as const), fencing, received: number }),
  fc
    .record({ older: fencing, newer: fencing, counter: number })
    .filter(({ older, newer }) => older < newer)
    .map(({ older, newer, counter }) => {
      const from = { fencing: older, counter }
      return { type: 'activate' as const, fencing: newer, from, received: counter }
    }),
  fc.record({ type: fc.constant('sent' as const), fencing, checkpoint: number, frames }),
  fc.record({ type: fc.constant('hold' as const), fencing, received: number }),
  fc.record({
    type: fc.constant('release' as const),
    fencing,
    checkpoint: number,
    received: number,
  }),
  fc.record({ type: fc.constant('open' as const), fencing }),
)
const gatewayMessage: fc.Arbitrary<GatewayMessage> = fc.oneof(
  fc.record({ type: fc.constantFrom('activated' as const, 'fenced' as const), fencing }),
  fc.record({
    type: fc.constant('activated' as const),
    fencing,
    mac: fc.integer({ min: 1, max: 2 ** 48 - 1 }),
  }),
  fc.record({ type: fc.constant('arrived' as const), sequence: number, frames }),
)

const joined = (parts: readonly Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts))

describe('messages', () => {
  it('from hosts round-trip', async () => {
    await fc.assert(
      fc.property(hostMessage, (message) => {
        expect(decodeHostMessage(joined(encodeHostMessage(message)))).toEqual(message)
      }),
    )
  })

  it('from gateways round-trip', async () => {
    await fc.assert(
      fc.property(gatewayMessage, (message) => {
        expect(decodeGatewayMessage(joined(encodeGatewayMessage(message)))).toEqual(message)
      }),
    )
  })

  it('that are corrupted are refused, or decode to a different message', async () => {
    const bytes = fc
      .oneof(hostMessage.map(encodeHostMessage), gatewayMessage.map(encodeGatewayMessage))
      .map(joined)
    await fc.assert(
      fc.property(bytes, fc.nat(), fc.nat(255), fc.nat(), (original, at, value, cut) => {
        const damaged = original.slice(0, original.length - (cut % 3))
        damaged[at % damaged.length] = value
        for (const decode of [decodeHostMessage, decodeGatewayMessage]) {
          try {
            decode(damaged)
          } catch (error) {
            expect(error).toMatchObject({ code: 'ERR_GATEWAY_MESSAGE' })
          }
        }
      }),
    )
  })

  it('from a host that resumes from an epoch not older than its own are refused', () => {
    const from = { fencing: 7n, counter: 1 }
    const parts = encodeHostMessage({ type: 'activate', fencing: 7n, from, received: 0 })
    expect(() => decodeHostMessage(joined(parts))).toThrow('epoch 7 cannot resume from epoch 7')
  })
})
