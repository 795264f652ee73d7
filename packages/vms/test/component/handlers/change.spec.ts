import { beforeEach, expect, it } from 'vitest'
import { vmChange } from '../../../src/component/handlers/change.ts'
import type { CommandInput } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { vmStop } from '../../../src/component/handlers/lifecycle.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

let vm: VmDefinition
let active: string | undefined
let whileItEnds: (() => Promise<unknown>)[]
let outdatedHosts: string[]
let grow: () => unknown

const nothing = (): void => {}
const vms = {
  definitions: {
    find: () => vm,
    change: (_: string, to: (now: VmDefinition) => VmDefinition | undefined) => (vm = to(vm) ?? vm),
  },
  leases: {
    view: () => ({ active, view: { epoch: 5n } }),
    writeOff: nothing,
    until: async () => {
      await whileItEnds.pop()?.()
      active = undefined
    },
  },
  placement: {
    hosts: () => [],
    withDrains: () => ({}),
    candidates: () => [{ node: 'b', freeMebibytes: 2_000 }],
    unableToGrow: () => outdatedHosts,
  },
  volumes: { show: nothing, prepare: nothing, follow: nothing, grow: () => grow() },
} as unknown as VmManager
const change = (wish: Partial<CommandInput<'vm.change'>>) =>
  vmChange(vms, { name: 'db', ...wish }, {})

beforeEach(() => {
  vm = someVm({ version: 4, disk: { bytes: 4_096 } })
  active = 'b'
  whileItEnds = []
  outdatedHosts = []
  grow = nothing
})

it('a memory change reboots the VM from its disk, and repeating it does not', async () => {
  for (const isRestarted of [true, false]) {
    expect(await change({ memoryMebibytes: 512 })).toMatchObject({ isRestarted })
    expect(vm).toMatchObject({ memoryMebibytes: 512, isStopped: false, isNew: false, shape: 1 })
  }
})

it('the VM stays stopped if it is stopped during the change', async () => {
  whileItEnds.push(() => vmStop(vms, { ...vm, force: true }, {}))
  await change({ cpus: 2 })
  expect(vm).toMatchObject({ cpus: 2, isStopped: true, startsAgain: undefined })
})

it('the VM keeps running if a host lacks the memory', async () => {
  await expect(change({ memoryMebibytes: 1_024 })).rejects.toThrow('2000 MiB on b')
  expect(vm).toMatchObject({ memoryMebibytes: 256, isStopped: false })
})

it('a larger disk reboots the VM once, and a smaller one is refused', async () => {
  vm = { ...vm, hasSystemDisk: true }
  for (const isRestarted of [true, false]) {
    expect(await change({ diskMebibytes: 2 })).toMatchObject({ isRestarted })
    expect(vm).toMatchObject({ disk: { bytes: 2 ** 21 }, earlierDiskBytes: [4_096], shape: 1 })
  }
  await expect(change({ diskMebibytes: 1 })).rejects.toThrow('has 2 MiB, and can only grow')
})

it('the VM keeps running if a host is too old to grow its disk', async () => {
  vm = { ...vm, hasSystemDisk: true }
  outdatedHosts = ['a']
  await expect(change({ diskMebibytes: 2 })).rejects.toThrow('cannot grow on a')
  expect(vm).toMatchObject({ disk: { bytes: 4_096 }, isStopped: false })
})

it('a larger size is recorded only after the volume has grown', async () => {
  const volume = { bytes: 4_096, isEncrypted: false, stage: 'written' } as const
  vm = someVm({ version: 4, hasSystemDisk: true, survive: 'restart', volume })
  grow = () => Promise.reject(new Error('no space'))
  await expect(change({ diskMebibytes: 2 })).rejects.toThrow('no space')
  expect(vm).toMatchObject({ volume, isStopped: false })
  grow = nothing
  await change({ diskMebibytes: 2 })
  expect(vm).toMatchObject({ volume: { ...volume, bytes: 2 ** 21 }, hosts: ['b', 'a'], shape: 1 })
})
