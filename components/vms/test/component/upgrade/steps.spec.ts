/** Tests the steps of a renewal on scripted host processes, with real requests between nodes. */
import { NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { beforeEach, expect, it } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { withExtraHost } from '../../../src/component/placement/extra-host.ts'
import { RENEWALS, serveRenewals } from '../../../src/component/upgrade/peer-rpc.ts'
import { createRenewal } from '../../../src/component/upgrade/running.ts'
import type { VmManagerDeps } from '../../../src/component/context.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'
import { startReplaceable } from '../../replaceable-process.ts'
import { someVm } from '../../some-vm.ts'

const NODES = ['a', 'b', 'c'] as NodeId[]
const [a, b, c] = NODES as [NodeId, NodeId, NodeId]
const NEW = '2.0.0'
const clock = createSystemClock()

let vm: VmDefinition
let active: NodeId | undefined
let epoch: bigint
/** The release of each host process. A node that is not listed has a current one. */
let releases: Map<NodeId, string | undefined>
/** The QEMU of each old host process. */
let qemus: Map<NodeId, number>
let offering: NodeId[]
let probing: NodeId[]
let silent: NodeId[]
let isBusy: boolean
let events: string[]
/** Runs each write of a definition. A test replaces it to kill the manager there. */
let write: (commit: () => VmDefinition) => VmDefinition | Promise<never>
let nodes: ReturnType<typeof createRenewal>[]

const view = (): VmView => ({
  view: { name: 'db', epoch, version: epoch, record: new Uint8Array(1) },
  record: { state: 'running', inSync: vm.hosts.filter((node) => node !== active) },
  ...(active && { active }),
})

function hostOn(node: NodeId) {
  if (!vm.hosts.includes(node) || silent.includes(node)) return undefined
  return {
    ...{ pid: process.pid, release: releases.has(node) ? releases.get(node) : NEW },
    qemuPid: releases.has(node) ? qemus.get(node) : undefined,
    state: { role: node === active ? 'active' : 'backup' },
    end: () => void (releases.delete(node), events.push(`end ${node}`)),
  }
}

function change(_: string, to: (now: VmDefinition) => VmDefinition | undefined): VmDefinition {
  const before = vm
  vm = to(vm) ?? vm
  if (vm.hosts.join() !== before.hosts.join()) events.push(`hosts ${vm.hosts.join('')}`)
  if (vm.move && vm.move !== before.move && !isBusy) {
    releases.delete(active!)
    ;[active, epoch] = [vm.move.to, epoch + 1n]
    events.push(`move ${active}`)
  }
  return vm
}

function managerOf(node: NodeId): VmManager {
  const candidates = () => offering.map((one) => ({ node: one, vms: 0, rivals: 0 }))
  return {
    untilKnown: () => {},
    definitions: {
      list: () => [vm],
      find: () => vm,
      change: (...given: Parameters<typeof change>) => write(() => change(...given)),
      until: () => new Promise(() => {}),
    },
    hosts: { get: () => hostOn(node), holdingOf: () => (silent.includes(node) ? 'unknown' : '') },
    leases: {
      view,
      until: (_: string, isSo: (now: VmView) => boolean) =>
        isSo(view()) ? Promise.resolve(view()) : Promise.reject(new NotReadyError('too busy')),
    },
    nodes: { isShutOut: () => false },
    placement: { candidates, hosts: candidates },
    volumes: { show: () => {}, follow: () => {} },
  } as unknown as VmManager
}

beforeEach(() => {
  ;[vm, active, epoch, isBusy] = [someVm(), a, 5n, false]
  releases = new Map([
    [a, undefined],
    [b, '1.0.0'],
  ])
  qemus = new Map()
  ;[offering, probing, silent, events] = [NODES, [], [], []]
  write = (commit) => commit()
  nodes = createMemoryTransports({ clock }, NODES).transports.map((transport) => {
    const node = transport.self
    const context = {
      ...{ clock, version: NEW, transport: () => transport, logger: { log: () => {} } },
      membership: { node, status: () => ({ network: { authorities: NODES } }) },
      fabric: { nodeId: node, peers: NODES.map((peer) => ({ peer })) },
      directory: { node: () => ({ version: NEW }) },
      hosting: {
        get isKnown() {
          return !probing.includes(node)
        },
      },
    }
    return createRenewal(context as unknown as VmManagerDeps, managerOf(node))
  })
})

const step = (...accepted: string[]) => nodes[0]!.renew({ accepted }, {})

/** Calls the hook on another node each time, until it is done. */
async function renew(...accepted: string[]): Promise<string> {
  for (let index = 0; index < 20; index++) {
    const { waits, left } = await nodes[index % nodes.length]!.renew({ accepted }, {})
    if (waits.length === 0) return left.join('\n')
  }
  throw new Error('the renewal does not end')
}

it('adds a standby, ends the old one, moves the guest away and back, and tidies up', async () => {
  await step()
  expect(withExtraHost(vm).backups).toBe(2)
  expect(await renew()).toBe('')
  expect(events).toEqual(['hosts abc', 'end b', 'move b', 'move a', 'hosts ab'])
  expect(withExtraHost(vm).backups).toBe(1)
})

it.each([1, 2, 3, 4].flatMap((count) => [['before', count] as const, ['after', count] as const]))(
  'repeats and omits no step if the manager dies %s its write %i',
  async (when, count) => {
    const died = Promise.withResolvers<void>()
    let writes = 0
    write = (commit) => {
      if (++writes !== count) return commit()
      if (when === 'after') commit()
      died.resolve()
      return new Promise<never>(() => {})
    }
    await Promise.race([renew(), died.promise])
    expect(writes).toBe(count)
    expect([await renew(), vm.renewal, vm.failedMoves]).toEqual(['', undefined, undefined])
    expect(events).toEqual(['hosts abc', 'end b', 'move b', 'move a', 'hosts ab'])
  },
)

it('on two machines, does nothing unless the loss of the standby is accepted', async () => {
  offering = [a, b]
  expect(await renew()).toMatch(/^The VM db keeps its old host process on a and b, .* twice\.$/)
  expect(events).toEqual([])
  expect(await renew('standby')).toBe('')
  expect(events).toEqual(['end b', 'move b', 'move a'])
})

it('gives up a guest that does not move, and does not begin again', async () => {
  isBusy = true
  expect(await renew()).toContain('on a, because it could not be moved (too busy)')
  expect(await renew()).toContain('mycelium vm migrate db')
  expect(events).toEqual(['hosts abc', 'end b', 'hosts ab'])
})

it('tries such a guest again when the user asks for a renewal', async () => {
  isBusy = true
  await renew()
  isBusy = false
  expect((await nodes[0]!.renew({ accepted: [], renewalCount: 1 }, {})).left).toEqual([])
  expect(vm.renewal).toBeDefined()
})

it('replaces host processes of this release once an update has replaced their QEMU', async () => {
  const { pid, replace } = await startReplaceable()
  releases = new Map([a, b].map((node) => [node, NEW]))
  qemus = new Map([a, b].map((node) => [node, pid]))
  expect([await renew(), events]).toEqual(['', []])
  replace()
  expect(await renew()).toBe('')
  expect(events).toEqual(['hosts abc', 'end b', 'move b', 'move a', 'hosts ab'])
})

it('leaves a guest that would boot again', async () => {
  vm = someVm({ survive: 'disk' })
  expect(await renew('standby')).toContain('because it cannot move live')
  expect(events).toEqual([])
})

it('forgets the renewal of a VM that was stopped meanwhile', async () => {
  await step()
  vm = { ...vm, isStopped: true }
  expect([await renew(), vm.renewal]).toEqual(['', undefined])
})

it.each<[string, () => unknown]>([
  ['the host process of db on b to answer', () => (silent = [b])],
  ['the host process of db on b to answer', () => nodes[1]![Symbol.dispose]()],
  ['c to offer to host VMs', () => ([offering, probing] = [[a, b], [c]])],
  ['db to run, or to be stopped', () => (active = undefined)],
  ['db to finish the change of its hosts or its disk', () => (vm = someVm({ extraHost: b }))],
])('waits for %s', async (cause, prepare) => {
  prepare()
  expect(await step('standby')).toEqual({ waits: [cause], left: [] })
  expect(events).toEqual([])
})

it('a node ends only an old standby whose protector is in sync, and for a full node', async () => {
  const [transport] = createMemoryTransports({ clock }, [b]).transports
  const fullNodes: NodeId[] = []
  const deps = { clock, transport: () => transport!, ...peerDepsOf(fullNodes) }
  const context = { ...deps, version: NEW, hosting: {} } as unknown as VmManagerDeps
  using _served = serveRenewals(context, managerOf(b))
  const end = (protector?: NodeId) => RENEWALS.ask(context, b, { vm: 'db', end: { protector } }, {})
  await expect(end()).rejects.toThrow('only a full node')
  fullNodes.push(b)
  await end(c)
  for (active of [b, undefined]) await end()
  expect(events).toEqual([])
  active = a
  await end()
  await end()
  expect(events).toEqual(['end b'])
})
