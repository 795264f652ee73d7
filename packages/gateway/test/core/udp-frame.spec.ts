import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  type Datagram,
  datagramFrame,
  PAYLOAD_BYTES_MAX,
  readDatagram,
} from '../../src/core/udp-frame.ts'

const SENT: Datagram = {
  from: {
    mac: Uint8Array.of(0x52, 0x54, 0, 0, 0, 1),
    address: Uint8Array.of(10, 77, 0, 2),
    port: 40_000,
  },
  to: {
    mac: Uint8Array.of(0x52, 0x54, 0, 0, 0, 9),
    address: Uint8Array.of(10, 77, 0, 1),
    port: 53,
  },
  payload: Uint8Array.of(1, 2, 3),
}

test('a datagram round-trips through its frame, ignoring trailing bytes', () => {
  const [first = 0, second = 0, third = 0, length = 0, ...frame] = datagramFrame(SENT)
  expect([first, second, third, length]).toEqual([0, 0, 0, 45])
  expect(readDatagram(Uint8Array.from(frame))).toEqual(SENT)
  expect(readDatagram(Uint8Array.from([...frame, 0, 0, 0]))).toEqual(SENT)
  // An IPv4 header with a correct checksum sums to 0xffff (RFC 1071).
  const words = Array.from({ length: 10 }, (_unused, at) => {
    return ((frame[14 + 2 * at] ?? 0) << 8) | (frame[15 + 2 * at] ?? 0)
  })
  const sum = words.reduce((all, word) => all + word, 0)
  expect((sum & 0xffff) + (sum >> 16)).toBe(0xffff)
})

test('rejects fragments, IP options, other protocols and oversized frames', () => {
  const frame = datagramFrame(SENT).subarray(4)
  const changes = [
    ...[[12, 0x86] as const, [14, 0x46] as const, [20, 0x20] as const, [21, 1] as const],
    ...[[23, 6] as const, [38, 1] as const, [39, 7] as const],
  ]
  for (const [at, value] of changes) {
    const changed = Uint8Array.from(frame)
    changed[at] = value
    expect(readDatagram(changed), `byte ${at}`).toBeUndefined()
  }
  const payload = new Uint8Array(PAYLOAD_BYTES_MAX)
  expect(datagramFrame({ ...SENT, payload })).toHaveLength(4 + 1_514)
  expect(() => datagramFrame({ ...SENT, payload: new Uint8Array(1_473) })).toThrow(RangeError)
})

test('parses arbitrary frames without throwing', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
      const { payload } = readDatagram(bytes) ?? { payload: new Uint8Array() }
      expect(payload.length).toBeLessThanOrEqual(bytes.length)
    }),
  )
})
