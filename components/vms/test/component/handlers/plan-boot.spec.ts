import { expect, it } from 'vitest'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

const abilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }

it.each([
  ['gets others if its volume is reached', ['c', 'd'], { state: 'degraded' }, ['c', 'd']],
  ['keeps them if its volume is away too', ['c', 'd'], { state: 'unavailable' }, ['a', 'b']],
  ['keeps them if it has no volume', ['c', 'd'], undefined, ['a', 'b']],
  ['keeps them if one is back', ['b', 'c'], { state: 'degraded' }, ['a', 'b']],
])('a VM started while its hosts are unreachable %s', async (_, reached, disk, hosts) => {
  const known = reached.map((node) => ({ node, abilities, cores: 1, vms: 0, rivals: 0 }))
  const placement = { hosts: () => known, withDrains: () => ({}) }
  const vms = { placement, formats: {}, volumes: { show: () => disk } }
  expect(await planBoot(vms as unknown as VmManager, someVm())).toMatchObject({ hosts })
})
