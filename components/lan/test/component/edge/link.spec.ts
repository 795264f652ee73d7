import { expect, it } from 'vitest'
import { edgeLinkIn } from '../../../src/component/edge/link.ts'

const LINKS = ['198.51.100.4/20', '10.19.0.5/16'].map((address) => ({
  name: 'eth0',
  mac: '02:00:00:00:00:01',
  address,
}))
const address = '203.0.113.7'

it('takes the named address, or else the public one, or else the first', () => {
  expect(edgeLinkIn(LINKS, { address, localAddress: '10.19.0.5' })).toBe(LINKS[1])
  expect(edgeLinkIn(LINKS.toReversed(), { address: '198.51.100.4' })).toBe(LINKS[0])
  expect(edgeLinkIn(LINKS, { address })).toBe(LINKS[0])
})

it('refuses a named address that the machine lacks', () => {
  expect(() => edgeLinkIn(LINKS, { address, localAddress: '10.19.0.6' })).toThrow(/10\.19\.0\.6/)
})
