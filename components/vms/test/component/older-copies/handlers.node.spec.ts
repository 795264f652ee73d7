/** Tests `vm accept-loss` and `vm delete-copy` with real files, leases and requests. */
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeVmRecord, holdsAll, readDiskState, type VmRecord } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { VmLeases } from '../../../src/component/leases/vm-leases.ts'
import { DiskSweeper } from '../../../src/component/disks/disk-sweeper.ts'
import { vmAcceptLoss, vmDeleteCopy } from '../../../src/component/older-copies/handlers.ts'
import { serveOlderCopies } from '../../../src/component/older-copies/peer-rpc.ts'
import { diskOf, sweepDisks } from '../../../src/component/disks/disk-folders.ts'
import { HostSurvey } from '../../../src/component/leases/host-survey.ts'
import { someVm } from '../../some-vm.ts'

const NODES = ['older', 'newer', 'oldest'] as [NodeId, NodeId, NodeId]
const [older, newer, oldest] = NODES
const HOUR_MS = 3_600_000
const ALONE: VmRecord = { state: 'running', inSync: [], isLasting: true }

type Deps = Parameters<typeof vmAcceptLoss>[0]
type Change = (now: VmDefinition) => VmDefinition | undefined

/** A VM whose last host, `newer`, is away. Each copy holds the name of its node. */
async function lostVm(record = ALONE) {
  const clock = createBoottimeClock()
  const home = await mkdtemp(join(tmpdir(), 'mycelium-older-'))
  const server = createLeaseServer({ clock }, { folder: join(home, 'leases') })
  await server.start()
  const clientOf = (self: string) =>
    createLeaseClient({ clock }, { self: self as NodeId, socketPath: server.socketPath })
  const [holder, leases] = [clientOf(`${newer}/db`), clientOf(older)]
  onTestFinished(async () => {
    await leases.stop()
    await server.stop()
    await rm(home, { recursive: true })
  })
  await holder.acquire('db', { ttlMs: 1_000, record: encodeVmRecord(record), lasts: true })
  await holder.stop()
  const stopped = new AbortController().signal
  const vmLeases = new VmLeases({ clock, primary: { leases } as never }, stopped)
  await vmLeases.until('db', ({ active }) => active === undefined)
  const state = {
    vm: someVm({ hosts: [newer, older], disk: { bytes: 4_096 }, isNew: false }),
    reached: [older] as readonly NodeId[],
    /** How many more durable steps succeed. */
    stepsLeft: Infinity,
  }
  const step = (): void => {
    if (state.stepsLeft-- <= 0) throw new Error('the power has failed')
  }
  const nameComplete = vmLeases.nameComplete.bind(vmLeases)
  const shared = {
    leases: Object.assign(vmLeases, {
      nameComplete: async (...given: Parameters<typeof nameComplete>) => {
        step()
        await nameComplete(...given)
      },
      // No host process takes the lease here.
      until: () => vmLeases.view('db'),
    }),
    definitions: {
      ...{ find: () => state.vm, list: () => [state.vm], until: () => true },
      change: (_: string, to: Change) => (step(), (state.vm = to(state.vm) ?? state.vm)),
    },
    placement: {
      candidates: () => state.reached.map((node) => ({ node })),
      ...{ hosts: () => [], plan: ({ hosts }: VmDefinition) => hosts, withDrains: () => ({}) },
    },
    nodes: { findGateways: () => [], findHosts: () => [], isShutOut: () => false },
    formats: {},
    sweeper: { sweepSoon: () => {} },
    volumes: { show: () => {}, prepare: () => {}, follow: () => {} },
    ...{ idleDisks: { close: step }, health: { copies: { isOpen: () => false } } },
    hosts: { holdingOf: () => 'ended' },
  }
  const surveys = createMemoryTransports({ clock }, NODES).transports
  const all = createMemoryTransports({ clock }, NODES).transports.map((transport, index) => {
    const node = transport.self
    const own = { ...peerDepsOf(NODES), clock, transport: () => transport }
    const holdingOf = () =>
      state.reached.includes(node) ? Promise.resolve('ended' as const) : Promise.reject(new Error())
    const deps = {
      ...{ ...own, leases, stopped, logger: { log: () => {} } },
      ...{
        membership: Object.assign({ node }, own.membership),
        paths: { dataFolder: join(home, node) },
      },
      vms: {
        ...shared,
        survey: new HostSurvey({ ...own, transport: () => surveys[index]!, holdingOf }),
      },
    } as unknown as Deps
    serveOlderCopies(deps)
    return deps
  })
  const disksOn = (node: NodeId): string => join(home, node, 'disks')
  async function put(node: NodeId, kind: string, fencing: number, ageMs = 0): Promise<string> {
    const { folder } = diskOf(state.vm, disksOn(node))!
    await mkdir(join(folder, 'volume'), { recursive: true, mode: 0o700 })
    const stored = JSON.stringify({ version: 1, kind, fencing: `${fencing}`, epoch: 1 })
    const files = { 'volume/image': node.padEnd(4_096), journal: '', 'state.json': stored }
    for (const [name, data] of Object.entries(files))
      await writeFile(join(folder, name), data, { mode: 0o600 })
    await utimes(join(folder, 'volume/image'), 0, new Date(Date.now() - ageMs))
    return folder
  }
  /** Returns the content of the copy from which a node would boot the VM. */
  async function bootableOn(node: NodeId): Promise<string | undefined> {
    const disk = diskOf(state.vm, disksOn(node))!
    const { view, record: last = ALONE } = await vmLeases.view('db')
    const found = await readDiskState(disk)
    if (!found || !holdsAll(found, { epoch: view.epoch, record: last }, node)) return undefined
    return (await readFile(join(disk.folder, 'volume/image'), 'utf8')).trim()
  }
  const newest = await put(newer, 'used', 1)
  const accept = (more = {}) => vmAcceptLoss(all[0]!, { name: 'db', ...more }, {})
  const remove = (on: NodeId) => vmDeleteCopy(all[0]!, { name: 'db', on }, {})
  return { state, all, put, bootableOn, disksOn, newest, accept, remove, leases: vmLeases }
}

it('boots the most recent copy under a new epoch, and tells its age', async () => {
  const { state, put, bootableOn, accept, leases } = await lostVm()
  await put(older, 'replica', 1, 2 * HOUR_MS)
  await put(oldest, 'used', 0, HOUR_MS)
  state.reached = [older, oldest]
  const { node, ageMs } = await accept()
  expect([node, Math.round(ageMs / HOUR_MS)]).toEqual([older, 2])
  expect(await bootableOn(older)).toBe(older)
  expect((await leases.view('db')).view.epoch).toBeGreaterThan(1n)
  expect(state.vm).toMatchObject({ isStopped: false, hosts: [older], formerHosts: [newer] })
})

it('boots the copy of a node that is no host any more, if that is named', async () => {
  const { state, put, bootableOn, accept } = await lostVm()
  await put(older, 'replica', 1)
  await put(oldest, 'used', 0)
  state.reached = [older, oldest]
  await accept({ from: oldest })
  expect([await bootableOn(oldest), await bootableOn(older)]).toEqual([oldest, undefined])
})

it('changes nothing if the copy is incomplete, or the newest is reachable', async () => {
  const { state, put, accept } = await lostVm()
  const before = state.vm
  await put(older, 'incomplete', 1)
  await expect(accept({ force: true })).rejects.toThrow('no reachable node has a copy')
  await put(older, 'replica', 1)
  state.reached = [older, newer]
  await expect(accept({ force: true })).rejects.toThrow('newer has all data of db')
  expect(state.vm).toBe(before)
})

it('needs force while the hosts that the record names may run the guest', async () => {
  const { state, put, bootableOn, accept } = await lostVm({ ...ALONE, inSync: [oldest] })
  const before = state.vm
  await put(older, 'replica', 1)
  await expect(accept()).rejects.toThrow(/still be serving .* mycelium vm accept-loss db --force/)
  expect(state.vm).toBe(before)
  await accept({ force: true })
  expect(await bootableOn(older)).toBe(older)
})

it.for([1, 2, 3].flatMap((steps) => [older, newer].map((back) => [steps, back] as const)))(
  'goes on after a failure that follows %i steps, from the copy on the %s node',
  async ([steps, back]) => {
    const { state, put, bootableOn, accept } = await lostVm()
    await put(older, 'replica', 1, HOUR_MS)
    state.stepsLeft = steps
    await expect(accept()).rejects.toThrow('the power has failed')
    expect([state.vm.isStopped, await bootableOn(older)]).toEqual([true, undefined])
    Object.assign(state, { stepsLeft: Infinity, reached: [...new Set([older, back])] })
    // After the first step, the VM is only stopped, so that the newest copy boots as it is.
    if (steps === 1 && back === newer) await expect(accept()).rejects.toThrow('vm start db')
    else await accept()
    expect(await bootableOn(back)).toBe(back)
  },
)

it('keeps the newer copy until it is deleted by hand, even without the VM', async () => {
  const { state, all, put, disksOn, newest, accept, remove } = await lostVm()
  await put(older, 'replica', 1)
  await accept()
  const sweeper = new DiskSweeper(all[1]!)
  sweeper.reconcile([state.vm], { byVm: new Map(), isHosting: () => false } as never)
  await vi.waitUntil(() => sweeper.hasDisks, { timeout: 30_000 })
  expect(sweeper.faults).toMatchObject([
    { subject: newest, fix: expect.stringContaining('mycelium vm delete-copy db --on newer') },
  ])
  // This is the sweep of a release that knows nothing of such copies.
  for (const days of [0, 10_000])
    await sweepDisks(disksOn(newer), new Set(), days * 24 * HOUR_MS + 1)
  state.reached = [newer]
  await expect(remove(newer)).rejects.toThrow('it may need that copy')
  state.reached = [older, newer]
  await expect(remove(older)).rejects.toThrow('older has set aside no copy')
  expect(await remove(newer)).toEqual({ folders: [newest] })
  expect([await readdir(disksOn(newer)), (await readdir(disksOn(older))).length]).toEqual([[], 1])
})

it('keeps a copy from before a restore on a node that the state knows as no host', async () => {
  const { state, all, newest, remove } = await lostVm()
  const primary = { leases: { read: () => ({ epoch: 2n ** 32n + 1n }) } }
  const sweeper = new DiskSweeper({ ...all[1]!, primary } as never)
  sweeper.reconcile([{ ...state.vm, hosts: [older] }], {
    byVm: new Map(),
    isHosting: () => false,
  } as never)
  await vi.waitUntil(() => sweeper.hasDisks, { timeout: 30_000 })
  expect(sweeper.faults).toMatchObject([
    { subject: `${newest}.1`, fix: expect.stringContaining('vm delete-copy db --on newer') },
  ])
  state.vm = { ...state.vm, disk: undefined }
  expect(await remove(newer)).toEqual({ folders: [`${newest}.1`] })
})
