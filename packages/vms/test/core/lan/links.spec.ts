import { expect, it } from 'vitest'
import { linksFor } from '../../../src/core/lan/links.ts'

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
