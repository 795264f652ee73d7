import { expect, it } from 'vitest'
import { guestModel } from '../../src/core/apply/guest-model.ts'
import { guestSettings } from '../../src/core/apply/kernel-settings.ts'
import { read } from './folder-kit.ts'

it('settings of the whole kernel go to the guest, and the plan says so', async () => {
  const { source, warnings } = await read({
    '.env': 'MAPS=262144',
    'compose.yaml': `services:
  search:
    image: search
    sysctls:
      - vm.max_map_count=\${MAPS}
      - net.core.rmem_max=7500000
      - net.core.somaxconn=1024
      - kernel.shmmax=1000000
      - net/ipv4/ip_forward=1
  vpn:
    image: vpn
    network_mode: host
    sysctls: {net.ipv4.ping_group_range: 0 5, vm.max_map_count: 262144}`,
  })
  expect(guestSettings(source).toSorted()).toEqual([
    'net.core.rmem_max=7500000',
    'net.ipv4.ping_group_range=0 5',
    'vm.max_map_count=262144',
  ])
  const { services } = guestModel(source, [], String).model
  expect(Object.values(services).map((one) => Object.keys(one['sysctls'] ?? {}))).toEqual([
    ['kernel.shmmax', 'net.core.somaxconn', 'net/ipv4/ip_forward'],
    [],
  ])
  const effect = (value: string): string =>
    `is set for the whole guest: all services get ${value}, even if the guest's default is higher`
  expect(warnings.filter((line) => line.includes('sysctls'))).toEqual([
    `compose.yaml:5: sysctls: vm.max_map_count ${effect('262144')}`,
    `compose.yaml:6: sysctls: net.core.rmem_max ${effect('7500000')}`,
    `compose.yaml:13: sysctls: net.ipv4.ping_group_range ${effect('0 5')}`,
  ])
})

it('two values for one setting of the whole kernel are refused', async () => {
  const file = `services:
  a: {image: a, sysctls: [vm.swappiness=1]}
  b: {image: b, sysctls: [vm.swappiness=2]}`
  await expect(read({ 'compose.yaml': file })).rejects.toThrow(
    /compose.yaml:3: sysctls: vm.swappiness applies to the whole guest, and a gives it another/,
  )
})
