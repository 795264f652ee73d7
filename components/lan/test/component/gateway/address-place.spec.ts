import { expect, it } from 'vitest'
import { placeOfAddress } from '../../../src/component/gateway/address-place.ts'

it.each([
  ['198.51.100.1', 'internet'],
  ['203.0.113.9', 'lan'],
  ['192.168.1.20', 'lan'],
  ['100.64.0.1', 'lan'],
  ['127.0.0.2', 'loopback'],
  ['0.0.0.0', 'nowhere'],
  ['169.254.0.1', 'nowhere'],
  ['224.0.0.251', 'nowhere'],
])('finds that %s is in the place %s', (address, place) => {
  expect(placeOfAddress(address, ['203.0.113.0/24'])).toBe(place)
})
