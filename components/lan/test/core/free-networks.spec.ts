import { describe, expect, it } from 'vitest'
import { clientSubnetsIn, freeNetworks, routerIn, routesIn } from '../../src/core/free-networks.ts'
import { formatIpv4Interface, parseIpv4Interface } from '../../src/core/ipv4.ts'

const networks = (...texts: string[]) => texts.map((text) => parseIpv4Interface(text)!)
const firstBeside = (...taken: Parameters<typeof freeNetworks>[0]): string => {
  return formatIpv4Interface(freeNetworks(taken)[0]!)
}

describe('the network of a new gateway', () => {
  it("does not overlap the machine's own networks", () => {
    expect(firstBeside()).toBe('10.78.0.1/24')
    expect(firstBeside(...networks('10.78.0.9/24', '10.79.5.1/16'))).toBe('10.80.0.1/24')
  })

  it('avoids a range that is routed to a VPN', () => {
    expect(firstBeside(...networks('10.1.2.3/8'))).toBe('198.18.0.1/24')
  })

  it('may overlap a default route', () => {
    expect(firstBeside({ host: 0, prefixLength: 0 }, { host: 0, prefixLength: 1 })).toBe(
      '10.78.0.1/24',
    )
  })

  it('does not exist if all ranges are taken', () => {
    expect(freeNetworks(networks('10.0.0.1/8', '198.18.0.1/15'))).toEqual([])
  })
})

it("parses the kernel's routing table", () => {
  const table = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0
eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
`
  expect(routesIn(table).map(formatIpv4Interface)).toEqual(['0.0.0.0/0', '192.0.2.0/24'])
})

it('clients come from routed subnets, but not from the bridges of local containers', () => {
  const rows = [
    'Iface Destination Gateway Flags RefCnt Use Metric Mask',
    'eth0 00000000 0101A8C0 3 0 0 0 00000000',
    'wg0 0000080A 00000000 1 0 0 0 0000FFFF',
    'br-lan 0001A8C0 00000000 1 0 0 0 00FFFFFF',
    'docker0 000011AC 00000000 1 0 0 0 0000FFFF',
    'br-0123456789ab 000012AC 00000000 1 0 0 0 0000FFFF',
    'veth1 0500F40A 00000000 1 0 0 0 FFFFFFFF',
  ]
  expect(clientSubnetsIn(rows.join('\n'))).toEqual(['192.168.1.0/24', '10.8.0.0/16'])
})

it('finds the default router of an interface', () => {
  const rows = [
    'eth0 0001A8C0 00000000 1 0 0 0 00FFFFFF',
    'eth0 00000000 0101A8C0 3 0 0 0 00000000',
  ]
  expect(routerIn(rows.join('\n'), 'eth0')).toBe('192.168.1.1')
  expect(routerIn(rows.join('\n'), 'eth1')).toBeUndefined()
})
