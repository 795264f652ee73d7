import { expect, it } from 'vitest'
import { parseAddress } from '../../src/component/addresses.ts'

it.each([
  ['a.example.org:1', { host: 'a.example.org', port: 1 }],
  ['192.0.2.1:65535', { host: '192.0.2.1', port: 65_535 }],
  ['[2001:db8::1]:7753', { host: '2001:db8::1', port: 7_753 }],
])('parses %s', (text, address) => {
  expect(parseAddress(text)).toEqual(address)
})

it.each(['a', 'a:0', 'a:65536', ':1', '[a]:1', '::1:1', 'https://a:1', `${'a'.repeat(254)}:1`])(
  'refuses %s',
  (text) => {
    expect(() => parseAddress(text)).toThrow(/must be HOST:PORT/)
  },
)
