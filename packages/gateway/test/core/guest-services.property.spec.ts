import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { readDatagram } from '../../src/core/udp-frame.ts'
import { answerGuest } from '../../src/index.ts'
import { dhcpRequest, GUEST, guestFrame } from '../guest-frames.ts'

const option = fc
  .tuple(fc.constantFrom(50, 52, 53, 54, 61), fc.uint8Array({ maxLength: 255, size: 'max' }))
  .map(([code, value]) => [code, value.length, ...value])
const request = fc.oneof(
  fc
    .tuple(fc.constantFrom(1, 3, 8), fc.array(option, { maxLength: 4 }))
    .map(([type, options]) => dhcpRequest([53, 1, type, ...options.flat()])),
  fc
    .uint8Array({ maxLength: 99, size: 'max' })
    .map((rest) => guestFrame(123, Uint8Array.of(0x23, ...rest))),
)
const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)))

it('never throws on a damaged request, and answers with a small datagram', async () => {
  let answers = 0
  await fc.assert(
    fc.property(request, damage, fc.nat(3_000), (whole, changes, length) => {
      const frame = whole.slice(0, length)
      for (const [at, value] of changes) frame[at % frame.length] = value
      const answer = answerGuest(GUEST, frame, 0)
      if (answer === undefined) return
      answers++
      expect(readDatagram(answer.subarray(4))?.payload.length).toBeLessThanOrEqual(576)
    }),
    { numRuns: shortOrLong(500, 50_000) },
  )
  expect(answers).toBeGreaterThan(0)
})
