import { expect, it } from 'vitest'
import { unreachedLines } from '../../src/core/unreached.ts'

const addresses = [
  '/ip4/127.0.0.1/tcp/7752/p2p/a',
  '/ip4/192.0.2.1/tcp/7752/p2p/a',
  '/ip6/2001:db8::1/tcp/7752',
  '/ip4/192.0.2.9/tcp/7752/p2p/relay/p2p-circuit/p2p/a',
]
const away = { node: 'a', state: 'away', addresses }

it('names the direct addresses of the members that are not connected', () => {
  const others = [
    { node: 'b', state: 'connected', addresses },
    { node: 'c', state: 'away', addresses: [] },
  ]
  expect(unreachedLines([away, ...others])).toEqual([
    'no connection to a at 192.0.2.1:7752 or [2001:db8::1]:7752',
  ])
})

it('stays short in a large network', () => {
  expect(unreachedLines(Array.from({ length: 6 }, () => away))).toHaveLength(5)
})
