import { expect, it } from 'vitest'
import { formatIpv4, ipv4Bytes, parseIpv4, parseIpv4Lenient } from '../src/ipv4.ts'

it.each([
  ['0.0.0.0', 0],
  ['10.77.0.2', 0x0a4d0002],
  ['255.255.255.255', 2 ** 32 - 1],
])('parses and formats %s', (text, address) => {
  expect([parseIpv4(text), parseIpv4Lenient(text)]).toEqual([address, address])
  expect(formatIpv4(address)).toBe(text)
  expect(Buffer.from(ipv4Bytes(text)).readUInt32BE()).toBe(address)
})

it.each(['', '10.0.0', '10.0.0.0.1', '10.0.0.256', '10..0.1', '10.0.0.1/24', '10.0.0.1\n', '::1'])(
  'refuses %j',
  (text) => {
    expect([parseIpv4(text), parseIpv4Lenient(text)]).toEqual([undefined, undefined])
    expect(() => ipv4Bytes(text)).toThrow(RangeError)
  },
)

it('allows leading zeros only when lenient, and reads them as decimal', () => {
  expect(parseIpv4('010.0.0.1')).toBeUndefined()
  expect(parseIpv4Lenient('010.0.0.1')).toBe(0x0a000001)
})
