import { expect, it } from 'vitest'
import {
  CLOSE_WAIT_MS,
  corruptsAfterHalfClose,
  HELD_MAX,
  PasstHalfClose,
  RESPONSE_WAIT_MS,
} from '../../src/core/passt-half-close.ts'
import {
  ACK,
  FIN,
  RESET,
  type SegmentFields,
  segmentFrame,
  SYN,
} from '../../src/core/tcp-segment.ts'
import { end } from '../packets.ts'

const SERVER = end('192.0.2.1', 80)
const data = new Uint8Array(10)
const ofGuest = (fields: Partial<SegmentFields>, port = 40_000) =>
  segmentFrame(
    { from: end('10.77.0.2', port), to: SERVER },
    { flags: ACK, sequence: 11, ack: 1, window: 100, ...fields },
  )
const ofPasst = (fields: Partial<SegmentFields>) =>
  segmentFrame(
    { from: SERVER, to: end('10.77.0.2', 40_000) },
    { flags: ACK, sequence: 1, ack: 11, ...fields },
  )

/** The guest has sent a request of 10 bytes, which passt has acknowledged. */
function requested(): PasstHalfClose {
  const guard = new PasstHalfClose()
  guard.fromGuest(ofGuest({ flags: SYN, sequence: 0 }), 0)
  guard.toGuest(ofPasst({ flags: SYN | ACK, sequence: 0, ack: 1 }), 0)
  guard.fromGuest(ofGuest({ sequence: 1, data }), 0)
  guard.toGuest(ofPasst({}), 0)
  return guard
}

it('acknowledges a FIN, and holds it until the server has responded and closed', () => {
  const guard = requested()
  expect(guard.fromGuest(ofGuest({ flags: FIN | ACK }), 0)).toEqual(ofGuest({}))
  const response = ofPasst({ data })
  guard.toGuest(response, 0)
  expect(response).toEqual(ofPasst({ data, ack: 12 }))
  expect(guard.release(1e6)).toEqual([])
  guard.fromGuest(ofGuest({ ack: 11, window: 0 }), 1e6)
  expect(guard.release(2e6)).toEqual([])
  guard.fromGuest(ofGuest({ ack: 11 }), 2e6)
  expect(guard.release(2e6 + RESPONSE_WAIT_MS - 1)).toEqual([])
  guard.toGuest(ofPasst({ flags: FIN | ACK, sequence: 11 }), 2e6)
  expect(guard.release(2e6)).toEqual([ofGuest({ flags: FIN | ACK, ack: 11 })])
  expect(guard.isHolding).toBe(false)
  expect(guard.fromGuest(ofGuest({ ack: 12 }), 2e6)).toBeDefined()
})

it('passes the FIN to a silent server, and then no acknowledgment of more data', () => {
  const guard = requested()
  guard.fromGuest(ofGuest({ flags: FIN | ACK }), 0)
  expect(guard.release(RESPONSE_WAIT_MS - 1)).toEqual([])
  expect(guard.release(RESPONSE_WAIT_MS)).toEqual([ofGuest({ flags: FIN | ACK })])
  guard.toGuest(ofPasst({ data, ack: 12 }), RESPONSE_WAIT_MS)
  expect(guard.fromGuest(ofGuest({ ack: 11 }), RESPONSE_WAIT_MS)).toBeUndefined()
  expect(guard.fromGuest(ofGuest({ flags: RESET | ACK, ack: 11 }), RESPONSE_WAIT_MS)).toBeDefined()
})

it('waits only briefly after a whole response, and not at all if the server has closed', () => {
  const fin = ofGuest({ flags: FIN | ACK, ack: 11 })
  const [open, closed] = [requested(), requested()]
  open.toGuest(ofPasst({ data }), 0)
  open.fromGuest(fin, 0)
  expect(open.release(CLOSE_WAIT_MS)).toEqual([fin])
  closed.toGuest(ofPasst({ flags: FIN | ACK, data }), 0)
  expect(closed.fromGuest(fin, 0)).toBe(fin)
})

it('leaves alone connections to the guest, and FINs beyond its bound', () => {
  const guard = new PasstHalfClose()
  const isHeld = (port: number, opening: number): boolean => {
    guard.fromGuest(ofGuest({ flags: opening }, port), 0)
    const fin = ofGuest({ flags: FIN | ACK }, port)
    return guard.fromGuest(fin, 0) !== fin
  }
  expect(isHeld(80, SYN | ACK)).toBe(false)
  const held = Array.from({ length: HELD_MAX + 1 }, (_, port) => isHeld(port, SYN))
  expect(held.indexOf(false)).toBe(HELD_MAX)
})

it.each([
  ['passt unknown version', true],
  ['passt 2024_02_20.1e6f92b', true],
  ['passt 0.0~git20250503.587980c-2', false],
  ['', false],
])('knows whether %j needs this', (version, expected) => {
  expect(corruptsAfterHalfClose(version)).toBe(expected)
})
