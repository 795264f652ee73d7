import { expect, it } from 'vitest'
import { rangeConflictOf } from '../../src/core/range-conflict.ts'

const LAN = { interfaceName: 'eth0', address: '10.4.2.1' }

it.for([
  ['flannel.1', '10.42.0.0', 'k3s-killall.sh'],
  ['cni0', '10.42.0.1', 'k3s-killall.sh'],
  ['wlan0', '10.43.7.1', 'give wlan0 another address'],
] as const)('reports a conflict of %s at %s, with a remedy', ([interfaceName, address, fix]) => {
  expect(rangeConflictOf([LAN, { interfaceName, address }])).toEqual({
    message: expect.stringContaining(`${interfaceName} has ${address}`),
    fix: expect.stringContaining(fix),
  })
})

it('accepts addresses outside both ranges', () => {
  expect(rangeConflictOf([LAN, { interfaceName: 'cni0', address: '110.42.0.1' }])).toBeUndefined()
})
