import { expect, it } from 'vitest'
import { announcedAddresses, listenHostOf } from '../../src/core/addresses.ts'

it.each([
  [['/ip4/0.0.0.0/tcp/1', '/ip6/::/tcp/1'], undefined],
  [['/ip4/0.0.0.0/tcp/1'], '0.0.0.0'],
  [['/ip4/127.0.0.1/tcp/1', '/ip4/192.0.2.1/tcp/1'], '192.0.2.1'],
  [['/ip4/192.0.2.9/tcp/1/p2p-circuit'], '127.0.0.1'],
])('a node on %j serves HTTPS on %s', (listen, host) => {
  expect(listenHostOf(listen)).toBe(host)
})

it('announces the addresses that another machine can use', () => {
  const all = ['/ip4/127.0.0.1', '/ip6/fe80::1', '/ip6/2001:db8::1', '/dns4/a.example/tcp/1']
  expect(announcedAddresses(all, 7)).toEqual(['[2001:db8::1]:7', 'a.example:7'])
})
