import type { BootImage } from '@mycelium/images'
import { beforeEach, expect, it } from 'vitest'
import { renderChanged } from '../../../src/component/cli/render-vms.ts'
import { vmChange, vmReboot, withProject } from '../../../src/component/handlers/change.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { VMS_HISTORY } from '../../../src/component/history.ts'
import { type CommandInput, VM_COMMANDS } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { vmStop } from '../../../src/component/handlers/lifecycle.ts'
import { setupOf } from '../../../src/component/supervisor/host-setup.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { templateOf } from '../../../src/component/template.ts'
import { withLoad } from '../../../src/core/load/machine-load.ts'
import { someVm } from '../../some-vm.ts'

let vm: VmDefinition
let active: string | undefined
let whileItEnds: (() => Promise<unknown>)[]
let outdatedHosts: string[]
let grow: () => unknown
let isEnded: () => unknown

const nothing = (): void => {}
const vms = {
  definitions: {
    find: () => vm,
    change: (_: string, to: (now: VmDefinition) => VmDefinition | undefined) => (vm = to(vm) ?? vm),
  },
  leases: {
    view: () => ({ active, view: { epoch: 5n } }),
    writeOff: nothing,
    lastGrant: nothing,
    until: async () => {
      await whileItEnds.pop()?.()
      active = undefined
    },
  },
  formats: {},
  survey: { isEnded: () => isEnded() },
  placement: {
    hosts: () => [],
    withDrains: () => ({}),
    candidates: () => [{ node: 'b', freeMebibytes: 2_000 }],
    unknownToRead: () => outdatedHosts,
    silentAmong: () => [],
    checkReaders: nothing,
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
  isEnded = () => true
})

it('a reboot needs an own loader, and a host that has seen the guest end', async () => {
  const reboot = () => vmReboot(vms, { name: 'db' }, {})
  await expect(reboot()).rejects.toThrow('boots our kernel')
  vm = { ...vm, firmware: 'bios' }
  await reboot()
  expect(vm).toMatchObject({ isStopped: false, shape: 1 })
  isEnded = () => Promise.reject(new Error('no host answers'))
  await expect(reboot()).rejects.toThrow('no host answers')
  expect(vm).toMatchObject({ isStopped: false, shape: 1 })
  isEnded = () => false
  await reboot()
  expect(vm).toMatchObject({ isStopped: true, startsAgain: true })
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

it.for([undefined, 512])(
  'plans what a larger size takes from other programs, with %s MiB kept',
  async (keptMebibytes) => {
    const host = { node: 'b', freeMebibytes: 2_000 - (keptMebibytes ?? 0), keptMebibytes }
    const load = { cores: 2, memoryMebibytes: 2_000, usedMebibytes: 1_500, guests: [] }
    const placement = { ...vms.placement, isReadByAll: () => true }
    const loaded = {
      ...(vms as object),
      placement,
      nodes: { findHosts: () => [withLoad(host, load)] },
    }
    const crowdedBy = async (memoryMebibytes: number) => {
      const asked = { name: 'db', image: 'redis', memoryMebibytes, fits: true }
      return (await vmPlan(loaded as never, VM_COMMANDS['vm.plan'].input.parse(asked), {})).crowded
    }
    expect(await crowdedBy(256)).toBeUndefined()
    expect(await crowdedBy(512)).toEqual([
      expect.stringContaining('need 1127 MiB on b, but other programs use 1500 of the 2000 MiB'),
    ])
  },
)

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

it.each<Partial<CommandInput<'vm.change'>>>([
  { cpus: 2 },
  { diskMebibytes: 2 },
  { ports: [{ own: 80, guest: 80 }] },
  { tuning: { isDedicated: true } },
])('%j is refused while a host might ignore it', async (wish) => {
  const before = (vm = { ...vm, version: 2 })
  outdatedHosts = ['a']
  await expect(change(wish)).rejects.toThrow('while a is unreachable or runs an older release')
  expect(vm).toBe(before)
})

it('placement changes without a boot, and pinning with one', async () => {
  expect(await change({ tuning: { selection: 'trust' } })).toMatchObject({ isRestarted: false })
  expect(vm).toMatchObject({ version: 10, tuning: { selection: 'trust' } })
  expect(await change({ tuning: { cpuPinning: true } })).toMatchObject({ isRestarted: true })
  await expect(change({ tuning: { hugePages: true } })).rejects.toThrow('--survive disk')
})

it('only a VM with its own loader takes other devices', async () => {
  await expect(change({ diskBus: 'sata' })).rejects.toThrow('needs virtio')
  vm = { ...vm, version: 10, firmware: 'bios', networkModel: 'e1000' }
  expect(await change({ diskBus: 'virtio' })).toMatchObject({ isRestarted: false })
  expect(await change({ networkModel: 'virtio' })).toMatchObject({ isRestarted: true })
})

it('a VM without a disk is changed only while it is stopped', async () => {
  vm = someVm()
  await expect(change({ cpus: 2 })).rejects.toThrow('a boot loses its data')
  vm = { ...vm, isStopped: true }
  expect(await change({ cpus: 2 })).toMatchObject({ vm: { cpus: 2 }, isRestarted: false })
})

it('our kernel is told to grow its root file system with a replicated disk', async () => {
  await change({ diskMebibytes: 2 })
  const image = { kernelPath: '', initrdPath: '', kernelArguments: '' } as BootImage
  const here = { self: vm.hosts[0]!, certificate: '', diskFolder: '', ttlMsMin: 0 }
  expect(setupOf(vm, image, here).kernelArguments).toContain('guest.grow=1')
  expect(vm.version).toBe(10)
})

it('the target delay changes without a boot or a new version, and is kept', async () => {
  vm = someVm({ version: 4, belongsTo: 'project db 1', disk: { bytes: 4_096 } })
  outdatedHosts = ['a']
  expect(await change({ maxDelayMs: 900 })).toMatchObject({
    isRestarted: false,
    vm: { maxDelayMs: 900 },
  })
  await change({ cpus: 2 })
  expect(vm).toMatchObject({ version: 4, maxDelayMs: 900 })
  expect(templateOf(vm).settings.maxDelayMs).toBe(900)
  // A restore would refuse it.
  expect(templateOf({ ...vm, survive: 'disk' }).settings.maxDelayMs).toBeUndefined()
  await change({ maxDelayMs: 0 })
  expect(vm.maxDelayMs).toBeUndefined()
})

it('a host is told the ports whose connections are not those of clients', () => {
  const here = { diskFolder: '/disks', ttlMsMin: 0 } as Parameters<typeof setupOf>[2]
  const image = { kernelArguments: '' } as BootImage
  expect(setupOf({ ...vm, privatePorts: [2_376] }, image, here).ownPorts).toEqual([2_376])
})

it("the reboot of a project's guest ends with its services, and shows its addresses", async () => {
  const project = { state: 'running', urls: ['http://shop.local'] }
  const asked: unknown[] = []
  const call = async (...given: unknown[]) => (asked.push(given[1]), { projects: [project] })
  const finish = (isRestarted: boolean) =>
    withProject(
      { call },
      { name: 'shop', awaitsProject: true },
      { vm: { name: 'shop' }, isRestarted } as never,
      {},
    )
  expect(await finish(false)).not.toHaveProperty('project')
  expect(renderChanged(await finish(true), (text) => text)).toEqual([
    'shop is running',
    ...project.urls,
  ])
  expect(asked).toEqual([{ name: 'shop', awaitsBoot: true }])
  expect(VMS_HISTORY['vm.change']?.({ name: 'shop' })?.message).toBe('The VM shop was changed.')
})
