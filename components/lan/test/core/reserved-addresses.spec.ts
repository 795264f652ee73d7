import { parseIpv4 } from '@mycelium/interface/ipv4'
import { expect, it } from 'vitest'
import type { LanPlan } from '../../src/core/plan.ts'
import { hostsIn, leasedSlotsOf, staticAddressesOf } from '../../src/core/reserved-addresses.ts'

it('reserves a whole range, and follows each address that comes from DHCP', () => {
  const first = parseIpv4('192.168.1.240') ?? 0
  const usual = { id: '', ports: [], isShared: false }
  const plan: LanPlan = {
    range: { first, last: first + 1 },
    isDhcp: true,
    publications: [
      { ...usual, vm: 'old', address: '192.168.1.9' },
      { ...usual, vm: 'new', isLeased: true },
    ],
  }
  expect(staticAddressesOf(plan)).toEqual(['192.168.1.240', '192.168.1.241', '192.168.1.9'])
  expect(leasedSlotsOf(plan)).toEqual(['dhcp/new', 'dhcp/_network', 'dhcp/_vpn'])
  expect([staticAddressesOf, leasedSlotsOf].flatMap((of) => of({ publications: [] }))).toEqual([])
})

it("takes members' own addresses, and nothing that would keep a guest from asking for one", () => {
  const own = ['/ip4/192.168.1.2/tcp/7946', '/ip6/fd00::2/tcp/7946', '/ip6/fe80::1']
  const others = [
    '/ip4/0.0.0.0/tcp/1',
    '/ip6/::/tcp/1',
    '/ip4/192.168.1/tcp/1',
    '/ip6/1:2:3:4:5:6:7:8:9',
    '/dns4/nas/tcp/1',
    '/ip4/192.168.1.3/tcp/1/p2p-circuit',
  ]
  expect(hostsIn([...own, ...others])).toEqual(['192.168.1.2', 'fd00::2', 'fe80::1'])
})
