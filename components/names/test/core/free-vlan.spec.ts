import { expect, it } from 'vitest'
import { freeVlan } from '../../src/core/free-vlan.ts'

it.each([
  [['192.168.1.0/24'], 2],
  [['10.199.2.0/24', '10.199.3.128/30'], 4],
  [['10.0.0.0/8'], 102],
  [['10.0.0.0/8', '172.16.0.0/12'], undefined],
])('beside %j, the first free VLAN is %s', (subnets, vlan) => {
  expect(freeVlan(subnets)).toBe(vlan)
})
