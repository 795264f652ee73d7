import { expect, it } from 'vitest'
import { SerialStream, WAITING_MS_MAX } from '../../../src/core/serial/stream.ts'

it.each([
  [WAITING_MS_MAX, 'abc'],
  [WAITING_MS_MAX + 1, 'bc'],
  [WAITING_MS_MAX + 2, 'c'],
])('gives a guest that returns after %d ms only recent input', (now, expected) => {
  const stream = new SerialStream()
  stream.resume(1n, 0, 0)
  stream.read(Buffer.from('a'), 0)
  stream.disconnected()
  stream.read(Buffer.from('b'), 1)
  stream.read(Buffer.from('c'), 2)
  const sent = stream.resume(1n, 0, now).flatMap((one) => (one.type === 'data' ? [one.bytes] : []))
  expect(String(Buffer.concat(sent))).toBe(expected)
})
