import type { NetworkInterfaceInfo } from 'node:os'
import { expect, it } from 'vitest'
import { interfaceTo, lanInterfaces, portAt } from '../src/lan-interfaces.ts'

function ipv4(cidr: string): NetworkInterfaceInfo {
  const [address = ''] = cidr.split('/')
  const internal = address.startsWith('127.')
  return { family: 'IPv4', address, cidr, internal, netmask: '255.255.255.0', mac: '' }
}

const MACHINE = {
  lo: [ipv4('127.0.0.1/8')],
  eth0: [ipv4('192.168.1.20/24')],
  eth1: [ipv4('10.0.0.2/24')],
  tunnel: [ipv4('100.64.0.1/32')],
}
const BOTH = ['192.168.1.20', '10.0.0.2']

it.each([
  [['/ip4/0.0.0.0/tcp/7752', '/ip6/::/tcp/7752'], BOTH],
  [[], BOTH],
  [['/ip4/127.0.0.1/tcp/1', '/ip4/10.0.0.2/tcp/1'], ['10.0.0.2']],
  [['/ip4/127.0.0.2/tcp/0', '/ip6/::1/tcp/0', '/dns4/localhost/tcp/0'], []],
  [['/ip4/127.0.0.1/tcp/1', '/ip6/::/tcp/1'], BOTH],
])('a node that listens on %j multicasts on %j', (listen, addresses) => {
  expect(lanInterfaces(MACHINE, listen).map(({ address }) => address)).toEqual(addresses)
})

it('a sender belongs to the interface on its subnet, or to none', () => {
  const interfaces = lanInterfaces(MACHINE, [])
  expect(interfaceTo(interfaces, '10.0.0.9')?.address).toBe('10.0.0.2')
  expect(interfaceTo(interfaces, '10.0.1.9')).toBeUndefined()
})

it('the port is that of the listener, not an announced one', () => {
  expect(portAt('10.0.0.2', ['/ip4/0.0.0.0/tcp/7752', '/ip4/10.0.0.2/tcp/80'])).toBe(7_752)
  expect(portAt('10.0.0.2', ['/ip4/0.0.0.0/tcp/0', '/ip4/10.0.0.2/tcp/4001/p2p/a'])).toBe(4_001)
  expect(portAt('10.0.0.2', ['/ip4/10.0.0.3/tcp/1', '/ip6/::/tcp/1'])).toBeUndefined()
})
