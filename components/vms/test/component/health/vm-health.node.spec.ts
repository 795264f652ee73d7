/** Tests the health checks with real files and minimal stand-ins for the daemons. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readDiskState, type VmRecord } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { diskOf } from '../../../src/component/disks/disk-folders.ts'
import { DiskCheck, OUTDATED_MS } from '../../../src/component/health/disk-check.ts'
import { REPAIRED_SHOWN_MS } from '../../../src/component/health/recent-fault.ts'
import { CHECK_MS, VmHealth } from '../../../src/component/health/vm-health.ts'
import type { HostState } from '../../../src/host-protocol/host-wire.ts'
import { someVm } from '../../some-vm.ts'

const [A, B] = ['a', 'b'] as NodeId[] as [NodeId, NodeId]
const EPOCH = 5n
const CONTENT = Buffer.alloc(2 ** 21 + 4_096)
CONTENT.write('first')
CONTENT.write('last', CONTENT.length - 4)

let home: string
let clock: VirtualClock
let network: MemoryNetwork
let hosts: Host[]
let vm: VmDefinition
let active: NodeId | undefined
let record: VmRecord
let epoch: bigint

class Host {
  readonly node: NodeId
  readonly health: VmHealth
  readonly disk: NonNullable<ReturnType<typeof diskOf>>
  state: HostState | undefined
  hasImage = true
  isImageGiven = false
  hasSetAside = false

  constructor(node: NodeId, { wasHosted = false } = {}) {
    this.node = node
    const diskFolder = join(home, node)
    this.disk = diskOf(vm, diskFolder)!
    const view = { name: vm.name, epoch, version: 9n, record: new Uint8Array(1) }
    this.health = new VmHealth({
      ...peerDepsOf(),
      ...{ clock, self: node, diskFolder, channels: network.provider(node) },
      logger: { log: () => {} },
      view: () => Promise.resolve({ view, record, ...(active && { active }) }),
      hostState: () => this.state,
      isHosting: () => this.state !== undefined,
      sourcesOf: () =>
        hosts.filter((one) => one !== this && one.report === 'good').map((one) => one.node),
      hasImage: () => Promise.resolve(this.hasImage),
      fetchImage: async () => {
        if (!this.isImageGiven) await Promise.reject(new Error('no node has it'))
        this.hasImage = true
      },
      onSetAside: () => (this.hasSetAside = true),
      isDataDiskHung: () => false,
      isOlderThanDaemon: () => wasHosted,
    })
    this.health.copies.start()
    hosts.push(this)
  }

  get report(): string | undefined {
    return this.health.reports.get(vm.id)?.disk
  }

  get faults(): string {
    return this.health.faults.map((one) => `${one.name}: ${one.message} -> ${one.fix}`).join('\n')
  }

  async put(
    kind: 'used' | 'replica' | 'incomplete',
    fencing: bigint,
    content = CONTENT,
  ): Promise<this> {
    const { folder } = this.disk
    await mkdir(join(folder, 'volume'), { recursive: true, mode: 0o700 })
    const state = JSON.stringify({ version: 1, kind, fencing: `${fencing}`, epoch: 1 })
    const files = { 'volume/image': content, journal: '', 'state.json': state }
    for (const [name, data] of Object.entries(files)) {
      await writeFile(join(folder, name), data, { mode: 0o600 })
    }
    return this
  }

  async remove(): Promise<void> {
    await rm(join(home, this.node), { recursive: true, maxRetries: 5 })
  }

  async hasContent(): Promise<boolean> {
    return CONTENT.equals(await readFile(join(this.disk.folder, 'volume/image')))
  }
}

/** Repeats all hosts' checks until `isSo` holds. The clock is frozen, so no report expires. */
async function until(isSo: () => boolean): Promise<void> {
  await vi.waitUntil(
    () => {
      if (isSo()) return true
      vm = { ...vm } // a new definition is checked at once
      for (const { health } of hosts) health.reconcile([vm])
      return false
    },
    { timeout: 60_000, interval: 10 },
  )
}

const allGood = (): Promise<void> => until(() => hosts.every(({ report }) => report === 'good'))

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'vm-health-'))
  clock = createVirtualClock()
  network = new MemoryNetwork()
  hosts = []
  vm = someVm({ disk: { bytes: CONTENT.length }, isStopped: true })
  active = undefined
  epoch = EPOCH
  record = { state: 'stopped', inSync: [B] }
})

afterEach(async () => {
  await Promise.all(hosts.map(({ health }) => health.copies[Symbol.asyncDispose]()))
  await rm(home, { recursive: true })
})

describe('the disk of a stopped VM', () => {
  it('survives the removal of each replica in turn', async () => {
    await new Host(A).put('used', EPOCH)
    await new Host(B).put('replica', EPOCH)
    await allGood()
    expect(hosts.map(({ faults }) => faults)).toEqual(['', ''])
    for (const host of hosts) {
      await host.remove()
      await until(() => host.faults.includes('VM db was missing and has been copied again'))
      await allGood()
      expect(await host.hasContent()).toBe(true)
    }
    await clock.advance(REPAIRED_SHOWN_MS)
    expect(hosts.map(({ faults }) => faults)).toEqual(['', ''])
  })

  it('is good before and after a host has grown its copy', async () => {
    await new Host(A).put('used', EPOCH)
    const grown = await new Host(B).put('replica', EPOCH)
    await allGood()
    const larger = Buffer.concat([CONTENT, Buffer.alloc(4_096)])
    vm = { ...vm, disk: { bytes: larger.length }, earlierDiskBytes: [CONTENT.length] }
    await grown.put('replica', EPOCH, larger)
    for (const { health } of hosts) health.reconcile([vm])
    expect(hosts.map(({ report }) => report)).toEqual(['unchecked', 'unchecked'])
    await allGood()
    expect(hosts.map(({ faults }) => faults)).toEqual(['', ''])
  })

  it('is checked every few seconds, with a fault when no replica is left', async () => {
    const host = await new Host(A).put('used', EPOCH)
    await allGood()
    await host.remove()
    await vi.waitUntil(async () => {
      await clock.advance(CHECK_MS)
      host.health.reconcile([vm])
      return host.report === 'lacking'
    }, 60_000)
    expect(host.faults).toMatch(
      /^vm-disk-missing: .* VM db .* no reachable host .* -> .* create it again$/,
    )
    expect(host.health.canBoot(vm)).toBe(false)
  })

  it.each([true, false])('if absent, is a fault only on a former host: %s', async (was) => {
    const host = new Host(B, { wasHosted: was })
    await until(() => host.report === 'lacking')
    expect(host.faults.startsWith('vm-disk-missing')).toBe(was)
    await new Host(A).put('used', EPOCH)
    await allGood()
    expect(await host.hasContent()).toBe(true)
    expect(host.faults.includes('copied again')).toBe(was)
  })

  it('is no fault on a standby that has restarted during its first copy', async () => {
    vm = { ...vm, isStopped: false }
    active = A
    record = { state: 'running', inSync: [] }
    const host = new Host(B, { wasHosted: true })
    await until(() => host.report !== undefined && host.report !== 'unchecked')
    expect([host.report, host.faults]).toEqual(['good', ''])
  })

  it('is no fault if a first copy that was never whole is begun again', async () => {
    vm = { ...vm, isStopped: false }
    active = A
    record = { state: 'running', inSync: [] }
    const disk = diskOf(vm, join(home, B))!
    const host = await new Host(B).put('incomplete', EPOCH)
    const view = { name: vm.name, epoch, version: 9n, record: new Uint8Array(1) }
    const deps = {
      ...{ clock, self: B, copies: { isOpen: () => false, fetch: () => false } },
      ...{ view: async () => ({ view, record, active: A }), hostState: () => undefined },
      ...{ sourcesOf: () => [A], onSetAside: () => {} },
    }
    const check = new DiskCheck(deps, disk, true)
    await check.check(vm)
    await host.remove()
    await check.check(vm)
    expect(check.faults).toEqual([])
  })

  it('has an outdated replica replaced after a delay, without a fault', async () => {
    record = { state: 'stopped', inSync: [] }
    const source = await new Host(A).put('used', EPOCH)
    const host = await new Host(B).put('replica', EPOCH, Buffer.alloc(CONTENT.length, 7))
    await until(() => host.report === 'lacking' && source.report === 'good')
    expect(network.opened).toEqual([])
    await clock.advance(OUTDATED_MS)
    await allGood()
    expect(await host.hasContent()).toBe(true)
    expect(host.faults).toBe('')
  })

  it('never has a replica replaced that is newer than a restored lease', async () => {
    record = { state: 'stopped', inSync: [] }
    const source = await new Host(A).put('used', EPOCH)
    const host = await new Host(B).put('replica', EPOCH + 2n)
    await until(() => host.report === 'lacking' && source.report === 'good')
    await clock.advance(OUTDATED_MS)
    // Once the missing image is reported, a later check of the same host has finished.
    host.hasImage = false
    await until(() => host.faults.includes('no reachable node'))
    expect(network.opened).toEqual([])
  })

  it('has a copy from before a restore set aside before it is replaced', async () => {
    record = { state: 'stopped', inSync: [] }
    epoch = 2n ** 32n + 1n
    const source = await new Host(A).put('used', epoch)
    const newer = Buffer.alloc(CONTENT.length, 7)
    const host = await new Host(B).put('used', EPOCH, newer)
    await until(() => host.report === 'lacking' && source.report === 'good')
    await clock.advance(OUTDATED_MS)
    await allGood()
    expect([await host.hasContent(), host.hasSetAside, host.faults]).toEqual([true, true, ''])
    expect(newer.equals(await readFile(`${host.disk.folder}.${EPOCH}/volume/image`))).toBe(true)
  })

  it("is sent only to the VM's hosts", async () => {
    const source = await new Host(A).put('used', EPOCH)
    const other = new Host('other' as NodeId)
    await until(() => network.opened.length > 1)
    expect(source.report).toBe('good')
    expect(await readDiskState(other.disk)).toBeUndefined()
  })
})

describe('a running VM', () => {
  beforeEach(() => {
    vm = { ...vm, isStopped: false }
    active = A
    record = { state: 'running', inSync: [B] }
  })

  it('has no fault on a new standby, which its host process syncs', async () => {
    const host = new Host(B)
    host.hasImage = false
    await allGood()
    expect([host.faults, network.opened]).toEqual(['', []])
  })

  it('has a fault if only its host process notices that the disk is missing', async () => {
    const host = await new Host(A).put('used', EPOCH)
    await allGood()
    host.state = { role: 'active', text: 'runs it', isDiskMissing: true }
    host.health.hostChanged('db', host.state)
    expect(host.report).toBe('lacking')
    expect(host.faults).toMatch(/removed files open -> do not stop db: it moves to a standby/)
    host.state = { role: 'backup', text: 'waits' }
    await allGood()
    expect(host.faults).toContain('has been copied again')
  })

  it('gets its image again as soon as a node has it', async () => {
    const host = new Host(A)
    await allGood()
    host.hasImage = false
    await until(() => host.faults.includes('no reachable node has it'))
    expect(host.faults).toMatch(/^vm-image-missing: the image redis of VM db is missing/)
    expect(host.health.reports.get(vm.id)?.lacksImage).toBe(true)
    host.isImageGiven = true
    await clock.advance(60_000)
    await until(() => host.faults.includes('was missing and has been copied again'))
    expect(host.health.reports.get(vm.id)?.lacksImage).toBe(false)
  })

  it.each([true, false])('blames nobody for an image that it never had: %s', async (isGiven) => {
    const host = new Host(A, { wasHosted: true })
    host.hasImage = false
    host.isImageGiven = isGiven
    await until(() => host.hasImage || host.faults.includes('no reachable node has it'))
    await clock.advance(10_000)
    await until(() => host.health.reports.get(vm.id)?.lacksImage === !isGiven)
    expect(host.faults.includes('vm-image-missing')).toBe(!isGiven)
  })

  it.each([
    ['ended', true],
    ['active', false],
  ] as const)('reports a paused guest until its host is %s', async (role, isLeaseLate) => {
    const host = new Host(A)
    await allGood()
    host.health.hostChanged('db', { role: 'active', text: '', isLeaseLate: true })
    expect(host.faults).toMatch(/^lease-late: db is paused, because no majority /)
    host.health.hostChanged('db', { role, text: '', isLeaseLate })
    expect(host.faults).toBe('')
  })

  it.each([
    ['ended', 7, 'has been ended'],
    ['active', undefined, 'answers again'],
  ] as const)('reports a hung QEMU, also if its host is %s', async (role, hungQemuPid, words) => {
    const host = new Host(A)
    await allGood()
    host.health.hostChanged('db', { role: 'active', text: '', hungQemuPid: 7 })
    expect(host.faults).toMatch(/^qemu-hung: QEMU of VM db hangs .* -> .*kill -CONT 7/)
    host.health.hostChanged('db', { role, text: '', hungQemuPid })
    await clock.advance(REPAIRED_SHOWN_MS - 1)
    expect(host.faults).toContain(`qemu-hung: QEMU of VM db hung, and ${words}`)
    await clock.advance(1)
    expect(host.faults).toBe('')
  })
})
