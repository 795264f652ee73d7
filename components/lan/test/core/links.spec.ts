import { expect, it } from 'vitest'
import { isPublicAddress, linksFor } from '../../src/core/links.ts'

const LAN = { address: '192.168.1.20/24', router: '192.168.1.1' }
const BRIDGE = { address: '172.17.0.1/16' }
const PUBLIC = { address: '172.32.0.5/24', router: '172.32.0.1' }

it('asks for DHCP where the default route is, and never on a public address', () => {
  expect(linksFor('dhcp', [BRIDGE, LAN])).toEqual([LAN])
  expect(linksFor('dhcp', [BRIDGE, PUBLIC])).toEqual([])
  expect(linksFor('dhcp', [BRIDGE])).toEqual([BRIDGE])
})

it('uses a range on the interfaces whose subnet contains all of it', () => {
  const first = 0xc0_a8_01_f0
  expect(linksFor({ first, last: first + 9 }, [BRIDGE, LAN])).toEqual([LAN])
  expect(linksFor({ first, last: first + 15 }, [BRIDGE, LAN])).toEqual([])
})

it("takes a gateway's own address where the default route is, even without a subnet", () => {
  const rented = { address: '203.0.113.7/32', router: '172.31.1.1' }
  expect(linksFor('own', [BRIDGE, rented])).toEqual([rented])
  expect(linksFor('own', [{ address: '127.0.0.1/8' }, BRIDGE])).toEqual([BRIDGE])
})

it('tells public addresses from others', () => {
  const open = ['172.32.0.1', '100.63.0.1', '100.128.0.1', '203.0.113.7']
  const closed = ['10.0.0.1', '172.31.0.1', '192.168.0.1', '100.64.0.1', '100.127.0.1']
  expect([...open, ...closed].filter(isPublicAddress)).toEqual(open)
})
