/** Converts a VM between two hosts with real files, channels and records, and without a guest. */
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { exportDisk, importDisk, type VmRecord } from '@mycelium/endophyte'
import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import type { BlockVolume, NodeId } from '@mycelium/interface'
import {
  createMemoryDisk,
  createMemoryKeyValueStates,
  type MemoryDisk,
} from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { StorageNotFoundError } from '@mycelium/storage'
import type { NewVolume, Volumes } from '@mycelium/storage/component'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { expect, it, onTestFinished } from 'vitest'
import type { CommandInput } from '../../../src/component/commands.ts'
import { resume, vmConvertAndChange } from '../../../src/component/conversion/converter.ts'
import { STALL_MS_MAX } from '../../../src/component/conversion/peer-rpc.ts'
import { createConversions } from '../../../src/component/conversion/running.ts'
import { type VmDefinition, volumeNameOf } from '../../../src/component/definition.ts'
import { diskOf } from '../../../src/component/disks/disk-folders.ts'
import { vmStart, vmStop } from '../../../src/component/handlers/lifecycle.ts'
import { createVmSystems } from '../../../src/component/conversion/vm-systems.ts'
import { VmStore } from '../../../src/component/store.ts'
import type { VmManagerDeps } from '../../../src/component/context.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'
import { VmVolumes } from '../../../src/component/volume/vm-volumes.ts'
import { withColdCeiling } from '../../../src/core/memory/vm-memory.ts'
import { someVm } from '../../some-vm.ts'

const [A, B] = ['a', 'b'] as NodeId[] as [NodeId, NodeId]
const MEBIBYTE = 2 ** 20
const SIZE_BYTES = 8 * MEBIBYTE
const DATA = Buffer.alloc(8_192, 'data')
const OFFSET = SIZE_BYTES - DATA.length
const logger = { log: (): void => {} }

/** Two daemons. The volumes are in memory, and a guest ends as soon as it is told to. */
class Site {
  readonly clock = createVirtualClock()
  readonly network = new MemoryNetwork()
  readonly definitions: VmStore
  readonly #home: string
  readonly #sizes = new Map<string, number>()
  readonly #disks = new Map<string, MemoryDisk>()
  readonly #kv = createMemoryKeyValueStates({ clock: this.clock })
  epoch = 5n
  record: VmRecord = { state: 'stopped', inSync: [A, B] }
  reached = [A, B]
  isReadByAll = true
  /** The vendors of the hosts' CPUs, if they have KVM. */
  makers: readonly string[] = []
  replicaCount = 2
  /** Runs before a job attaches a volume, which it may delay or fail. */
  beforeAttach: (signal: AbortSignal) => unknown = () => {}
  readonly vms: VmManager
  readonly daemon: ReturnType<typeof createConversions>

  constructor(home: string) {
    this.#home = home
    const signer = createSigner(new Uint8Array(32).fill(1))
    const network = networkIdOf(createCrypto(), signer.publicKey)
    const state = this.#kv.states[0]!
    this.definitions = new VmStore({ clock: this.clock, signer, state, logger, network })
    this.vms = this.#manager()
    this.daemon = this.#start(A)
    const other = this.#start(B)
    onTestFinished(async () => {
      for (const part of [this.daemon, other, this.definitions]) await part[Symbol.asyncDispose]()
      await this.#kv.stop()
      await rm(home, { recursive: true })
    })
  }

  async vm(): Promise<VmDefinition> {
    return (await this.definitions.find('db'))!
  }

  change(wish: Partial<CommandInput<'vm.change'>>, options = {}) {
    return vmConvertAndChange(this.daemon, { name: 'db', ...wish }, options)
  }

  open(name: string, sizeBytes = SIZE_BYTES): BlockVolume {
    const disk = this.#disks.get(name) ?? createMemoryDisk({ sizeBytes })
    this.#disks.set(name, disk)
    disk.losePower() // only what was flushed counts
    return disk.open({ writer: 1n })
  }

  diskOn(node: NodeId, vm: VmDefinition) {
    return diskOf(vm, join(this.#home, node, 'disks'))!
  }

  /** Checks the VM's mode, the data on each of its copies, and that there are no others. */
  async expectWhole(mode: string): Promise<void> {
    const vm = await this.vm()
    expect([vm.survive ?? 'memory', vm.isStopped, vm.conversion]).toEqual([mode, false, undefined])
    expect([...this.#sizes.keys()]).toEqual(vm.volume ? [volumeNameOf(vm)] : [])
    for (const self of [A, B]) {
      const folders = await readdir(join(this.#home, self, 'disks')).catch(() => [])
      expect(folders).toHaveLength(vm.disk ? 1 : 0)
      const name = vm.disk ? `check-${self}-${vm.shape}` : volumeNameOf(vm)
      await using volume = this.open(name, vm.disk?.bytes)
      const last = { epoch: this.epoch, record: this.record }
      if (vm.disk) await exportDisk(this.diskOn(self, vm), volume, { last, self })
      const found = Buffer.alloc(DATA.length)
      await volume.read(OFFSET, found)
      expect(found.equals(DATA)).toBe(true)
    }
  }

  get #volumes(): Volumes {
    const show = async (name: string) => {
      const sizeBytes = this.#sizes.get(name)
      if (sizeBytes === undefined) throw new StorageNotFoundError(name)
      const copies = Array.from({ length: this.replicaCount }, () => ({ state: 'in-sync' }))
      return await Promise.resolve({ sizeBytes, copies, state: 'healthy' })
    }
    const volumes = {
      show,
      create: ({ name, sizeBytes }: NewVolume) => this.#sizes.set(name, sizeBytes),
      change: show,
      remove: (name: string) => show(name).then(() => this.#sizes.delete(name)),
      attach: async (name: string, { signal }: { signal: AbortSignal }) => {
        await this.beforeAttach(signal)
        const volume = this.open(name, (await show(name)).sizeBytes)
        return { volume, [Symbol.asyncDispose]: () => volume[Symbol.asyncDispose]() }
      },
    }
    return volumes as unknown as Volumes
  }

  #manager(): VmManager {
    const { definitions } = this
    const view = () => Promise.resolve({ view: { epoch: this.epoch }, record: this.record })
    const until = async (_: string, isSo: (now: VmView) => boolean) => {
      // The guest that gathers its volumes runs under a new lease.
      if (!isSo((await view()) as VmView)) this.epoch++
      return await view()
    }
    const abilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'], hasOffloads: true }
    const hosts = () =>
      this.reached.map((node, index) => {
        const maker = this.makers[index]
        return { node, abilities: { ...abilities, ...(maker && { kvm: { maker, features: [] } }) } }
      })
    const unused = () => Promise.resolve(undefined)
    const volumes = { volumes: this.#volumes, resize: unused, imageOf: () => expect.unreachable() }
    return {
      definitions,
      leases: { view, until, writeOff: unused, lastGrant: unused },
      survey: { isEnded: unused },
      volumes: new VmVolumes({ ...volumes, definitions: () => definitions }),
      placement: {
        ...{ hosts, candidates: hosts, unableToGrow: () => [], silentAmong: () => [] },
        withDrains: () => ({}),
        isReadByAll: () => this.isReadByAll,
      },
      images: { findSystem: () => ({ ref: { name: 'compose', digest: 'e'.repeat(64) } }) },
      nodes: { findHosts: hosts, isShutOut: () => false },
      ensureImage: unused,
      formats: { withNewDevices: (vm: VmDefinition) => vm },
    } as unknown as VmManager
  }

  #start(node: NodeId): ReturnType<typeof createConversions> {
    const lease = {
      lost: new AbortController().signal,
      release: () => Promise.resolve(),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    }
    const context = {
      ...{ clock: this.clock, logger, volumes: this.#volumes },
      channels: this.network.provider(node),
      membership: { node, status: () => ({ network: { authorities: [A] } }) },
      paths: { dataFolder: join(this.#home, node) },
      primary: { leases: { acquire: () => Promise.resolve(lease) } },
    }
    const conversions = createConversions(context as unknown as VmManagerDeps, this.vms)
    conversions.start()
    return conversions
  }
}

/** Returns a site with a running VM whose replicated disk holds {@link DATA}. */
async function siteWithVm(changes: Partial<VmDefinition> = {}): Promise<Site> {
  const site = new Site(await mkdtemp(join(tmpdir(), 'conversion-')))
  const image = { name: 'compose', digest: 'd'.repeat(64) }
  const vm = someVm({ version: 4, image, hasSystemDisk: true, disk: { bytes: SIZE_BYTES } })
  await site.definitions.create({ ...vm, ...changes })
  await using source = site.open('source')
  await source.write(OFFSET, DATA)
  for (const node of [A, B]) await importDisk(source, site.diskOn(node, vm), { epoch: 4n })
  return site
}

const GATHERED = ['guest: the volumes are on the data disk', 'guest: has shut down']

/** Makes the next job wait until it is aborted, and resolves when it does. */
function holdNextJob(site: Site): Promise<void> {
  return new Promise((held) => {
    site.beforeAttach = (signal) => {
      site.beforeAttach = () => {}
      held()
      return new Promise((_, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason as Error))
      })
    }
  })
}

it('keeps the data through all six changes, and removes each old copy', async () => {
  const site = await siteWithVm()
  site.record = { ...site.record, lastLines: GATHERED }
  for (const survive of ['disk', 'restart', 'memory', 'restart', 'disk', 'memory'] as const) {
    expect(await site.change({ survive })).toMatchObject({ isRestarted: true })
    await site.expectWhole(survive)
  }
  expect(await site.vm()).toMatchObject({ version: 6, image: { digest: 'e'.repeat(64) } })
})

it('on hosts whose CPUs differ, the accelerator changes together with the mode', async () => {
  const site = await siteWithVm({ isStopped: true })
  site.makers = ['GenuineIntel', 'AuthenticAMD']
  await site.change({ survive: 'disk' })
  expect(await site.vm()).toMatchObject({ isStopped: true, accelerator: 'kvm', hosts: [A, B] })
  await site.change({ survive: 'memory' })
  expect(await site.vm()).toMatchObject({ isStopped: true, accelerator: 'tcg', hosts: [A, B] })
})

it('grows the disk and changes the memory in the same downtime', async () => {
  const site = await siteWithVm()
  await site.change({ survive: 'disk', diskMebibytes: 16, memoryMebibytes: 512 })
  await site.expectWhole('disk')
  expect(await site.vm()).toMatchObject({ volume: { bytes: 16 * MEBIBYTE }, memoryMebibytes: 512 })
})

it('has both hosts fetch a new system before a VM with a scratch disk stops', async () => {
  const site = await siteWithVm()
  await site.change({ survive: 'restart' })
  const before = await site.vm()
  const shapes: unknown[] = []
  Object.assign(site.vms, {
    images: { findSystem: () => ({ ref: { name: 'compose', digest: 'f'.repeat(64) } }) },
    ensureImage: async () => void shapes.push((await site.vm()).shape),
  })
  await site.change({ renewSystem: true })
  expect(shapes).toEqual([before.shape, before.shape])
  expect((await site.vm()).image.digest).toBe('f'.repeat(64))
})

it('boots a given system and then the former one, each once, and keeps the devices', async () => {
  const site = await siteWithVm()
  const { image: former, shape = 0, hardware } = await site.vm()
  const newer = { name: 'compose', digest: 'f'.repeat(64), packages: 'newer' }
  const fetched: unknown[] = []
  Object.assign(site.vms, {
    untilKnown: () => undefined,
    ensureImage: async () => void fetched.push((await site.vm()).image.digest),
  })
  const systems = createVmSystems(site.daemon)
  for (const system of [newer, newer, former, former]) {
    await systems.bootWith('db', system, {})
    expect(await systems.read('db', {})).toEqual(system)
  }
  expect(fetched).toEqual([former, former, newer, newer].map(({ digest }) => digest))
  const vm = await site.vm()
  expect([vm.shape, vm.isStopped, vm.hardware]).toEqual([shape + 2, false, hardware])
})

it('records that a system is still the newest, without a restart', async () => {
  const site = await siteWithVm()
  const before = await site.vm()
  const image = { ...before.image, checkedAt: 1_234 }
  Object.assign(site.vms, { images: { findSystem: () => ({ ref: image }) } })
  await site.change({ renewSystem: true })
  expect(await site.vm()).toMatchObject({ image, isStopped: false })
  expect((await site.vm()).shape).toBe(before.shape)
})

it('restarts once for new devices, when a newer system is asked for', async () => {
  const site = await siteWithVm()
  const { image, shape = 0 } = await site.vm()
  Object.assign(site.vms, {
    images: { findSystem: () => ({ ref: image }) },
    formats: {
      withNewDevices: (vm: VmDefinition) => ({
        ...vm,
        hardware: { ...vm.hardware, deviceVersion: 2 },
      }),
    },
  })
  expect(await site.change({ ports: [] })).toMatchObject({ isRestarted: false })
  expect(await site.change({ renewSystem: true })).toMatchObject({ isRestarted: true })
  expect(await site.change({ renewSystem: true })).toMatchObject({ isRestarted: false })
  const renewed = { version: 11, hardware: { deviceVersion: 2 }, shape: shape + 1 }
  expect(await site.vm()).toMatchObject({ ...renewed, isStopped: false })
})

it('gives a guessed size a ceiling in each mode, and restarts only to gain one', async () => {
  const site = await siteWithVm()
  const { image, hardware } = await site.vm()
  const withNewDevices = (vm: VmDefinition): VmDefinition =>
    withColdCeiling({ ...vm, hardware: { ...hardware!, deviceVersion: 2 } }, true)
  const images = { findSystem: () => ({ ref: image }) }
  Object.assign(site.vms, { images, formats: { withNewDevices, mayHaveColdCeilings: true } })
  const after = async (input: Parameters<typeof site.change>[0]): Promise<unknown[]> => {
    const { isRestarted } = await site.change(input)
    return [isRestarted, (await site.vm()).hasColdCeiling]
  }
  const guessed = { renewSystem: true, memoryFloorMebibytes: 128 }
  expect(await after(guessed)).toEqual([true, undefined])
  expect(await after({ survive: 'disk' })).toEqual([true, true])
  expect(await after({ memoryFloorMebibytes: 256 })).toEqual([false, undefined])
  expect(await after(guessed)).toEqual([true, true])
  expect(await after(guessed)).toEqual([false, true])
  expect(await after({ survive: 'memory' })).toEqual([true, undefined])
})

it('copies only from a host that has all writes', async () => {
  const site = await siteWithVm()
  site.record = { state: 'stopped', inSync: [] }
  await expect(site.change({ survive: 'disk' })).rejects.toThrow('no host has a complete copy')
  site.record = { state: 'stopped', inSync: [B] }
  await site.change({ survive: 'disk' })
  await site.expectWhole('disk')
})

it('is undone if a replica of the new volume has failed', async () => {
  const site = await siteWithVm()
  site.replicaCount = 1
  await expect(site.change({ survive: 'disk', memoryMebibytes: 512 })).rejects.toThrow(
    /db keeps its data, and has --survive memory, because .* replica/,
  )
  await site.expectWhole('memory')
  expect(await site.vm()).toMatchObject({ version: 4, memoryMebibytes: 256 })
})

it('is undone if the second host is full, and the copy on the first is removed', async () => {
  const site = await siteWithVm()
  await site.change({ survive: 'disk' })
  const full = Object.assign(new Error('write failed'), { errno: -constants.errno.ENOSPC })
  site.beforeAttach = () => (site.beforeAttach = () => Promise.reject(full))
  await expect(site.change({ survive: 'memory' })).rejects.toThrow(/on b: write failed.*To do/)
  await site.expectWhole('disk')
})

it('is undone if the guest cannot copy its volumes', async () => {
  const site = await siteWithVm()
  await site.change({ survive: 'restart' })
  site.record = { ...site.record, lastLines: ['guest: cannot copy its volumes: no space'] }
  await expect(site.change({ survive: 'disk' })).rejects.toThrow('cannot copy its volumes: no')
  await site.expectWhole('restart')
})

it.each<[string, string, (site: Site, cancel: AbortController) => unknown]>([
  ['is cancelled', 'cancelled', (_, cancel) => cancel.abort(new Error('cancelled'))],
  ['stalls', 'makes no progress', (site) => site.clock.advance(STALL_MS_MAX)],
  ['is overtaken by a start', 'started or changed', ({ vms }) => vmStart(vms, { name: 'db' }, {})],
])('is undone if its copy %s', async (_, message, meanwhile) => {
  const site = await siteWithVm()
  const cancel = new AbortController()
  const held = holdNextJob(site)
  const failing = site.change({ survive: 'disk' }, cancel).catch(String)
  await held
  await meanwhile(site, cancel)
  expect(await failing).toContain(message)
  await site.expectWhole('memory')
})

it.each(['background', 'stop', 'change'])('a dead daemon is followed by a %s', async (next) => {
  const site = await siteWithVm()
  const death = new AbortController()
  const held = holdNextJob(site)
  const dying = { ...site.daemon, stopped: death.signal }
  const failing = vmConvertAndChange(dying, { name: 'db', survive: 'disk' }, {}).catch(String)
  await held
  death.abort(new Error('dead'))
  expect(await failing).toContain('dead')
  expect(await site.vm()).toMatchObject({ version: 6, conversion: { stage: 'stopped' } })
  if (next === 'change') await site.change({ survive: 'disk' })
  if (next === 'stop') await vmStop(site.vms, { name: 'db', force: true }, {})
  await resume(site.daemon, await site.vm())
  expect((await site.vm()).isStopped).toBe(next === 'stop')
  await vmStart(site.vms, { name: 'db' }, {})
  await site.expectWhole(next === 'change' ? 'disk' : 'memory')
})

it.each(['returns', 'is given up'])('waits for the scratch disk until its host %s', async (end) => {
  const site = await siteWithVm()
  await site.change({ survive: 'restart' })
  const { leases } = site.vms
  const until = leases.until.bind(leases)
  leases.until = (...args) => {
    site.reached = [B]
    return until(...args)
  }
  const message = /db stays stopped, .* volumes are on a, .*mycelium stop db/
  await expect(site.change({ survive: 'disk' })).rejects.toThrow(message)
  leases.until = until
  await expect(resume(site.daemon, await site.vm())).rejects.toThrow(message)
  await expect(vmStart(site.vms, { name: 'db' }, {})).rejects.toThrow(message)
  if (end === 'returns') {
    site.reached = [A, B]
    await resume(site.daemon, await site.vm())
  } else {
    await vmStop(site.vms, { name: 'db' }, {})
    await vmStart(site.vms, { name: 'db' }, {})
  }
  await site.expectWhole('restart')
})

it('a host removes no directory that the definition does not list as unused', async () => {
  const site = await siteWithVm()
  const job = { type: 'discard', vm: 'db', id: someVm().id } as const
  const { signal } = new AbortController()
  await expect(site.daemon.askHost(B, job, signal)).rejects.toThrow('the change of db has ended')
  await site.expectWhole('memory')
})

it.each<[string, Partial<Site>, Partial<VmDefinition>]>([
  ['b is unreachable', { reached: [A] }, {}],
  ['some nodes are too old', { isReadByAll: false }, {}],
  ['leave out --unprotected hold', {}, { unprotected: 'hold' }],
  ['make another VM', {}, { hasSystemDisk: false }],
])('the VM keeps running if it is refused with: %s', async (message, conditions, changes) => {
  const site = Object.assign(await siteWithVm(changes), conditions)
  const before = await site.vm()
  await expect(site.change({ survive: 'disk' })).rejects.toThrow(message)
  expect(await site.vm()).toEqual(before)
})
