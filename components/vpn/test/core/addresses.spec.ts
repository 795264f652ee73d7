import { expect, it } from 'vitest'
import { DEVICES_MAX } from '../../src/constants.ts'
import { freeAddressIn, isDeviceSubnet, parseEndpoint } from '../../src/core/addresses.ts'

it('reads endpoints as people type them', () => {
  expect(parseEndpoint(' Home.Example.org.\r\n')).toBe('home.example.org:51820')
  expect(parseEndpoint('203.0.113.7:65535')).toBe('203.0.113.7:65535')
})

it.each(['', ':1', 'a:0', 'a:65536', 'a..b', '1.2.3.256', '[fd00::1]:1', 'udp://a', 'a\nMTU = 1'])(
  'refuses the endpoint %j',
  (text) => expect(parseEndpoint(text)).toBeUndefined(),
)

it('takes only a private /24 for the devices', () => {
  const all = ['172.31.5.0/24', '172.32.5.0/24', '10.1.2.3/24', '10.300.0.0/24', '10.1.0.0/16']
  expect([...all, '10.199.2.0/24', '10.19.5.0/24'].filter(isDeviceSubnet)).toEqual(['10.19.5.0/24'])
})

it('has an address for each device, and no more', () => {
  const taken: string[] = []
  while (taken.length <= DEVICES_MAX) taken.push(freeAddressIn('10.76.0.0/24', taken) ?? 'none')
  expect([taken[0], ...taken.slice(-2)]).toEqual(['10.76.0.2', '10.76.0.251', 'none'])
})

it('returns to a freed address only after the last one of the subnet', () => {
  const after = (last: string) => freeAddressIn('10.76.0.0/24', ['10.76.0.2', '10.76.0.4'], last)
  expect(['10.76.0.3', '10.76.0.251'].map(after)).toEqual(['10.76.0.5', '10.76.0.3'])
})
