import { expect, it } from 'vitest'
import { hostsIn } from '../../src/component/link-manager.ts'

it('extracts the hosts of direct multiaddrs, without duplicates', () => {
  const addresses = [
    '/ip4/192.0.2.1/tcp/7752/p2p/12D3KooW',
    '/ip4/192.0.2.1/tcp/7753',
    '/ip6/2001:db8::1/tcp/7752',
    '/dns4/node.example/tcp/7752',
    '/ip4/192.0.2.2/tcp/7752/p2p/12D3KooW/p2p-circuit/p2p/12D3KooX',
    '/ip4/192.0.2.3/udp/7752/quic-v1',
  ]
  expect(hostsIn(addresses)).toEqual(['192.0.2.1', '2001:db8::1', 'node.example'])
})
