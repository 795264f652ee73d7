/** Tests that the rules of a VM affect every path that chooses its hosts. */
import { hostArchitecture } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { detailsOf } from '../../../src/component/offer/abilities.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import {
  decodeDefinition,
  encodeDefinition,
  type VmDefinition,
  withVersion,
} from '../../../src/component/definition.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { vmMigrate } from '../../../src/component/handlers/migrate.ts'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import { templateOf } from '../../../src/component/template.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

const LABELS = new Map(Object.entries({ a: [], b: ['ssd'], c: ['ssd', 'loud'], d: ['ssd'] }))
const ids = (nodes: string): NodeId[] => [...nodes] as NodeId[]
const ruled = (hosts: string): VmDefinition =>
  withVersion(someVm({ hosts: ids(hosts), rules: { require: ['ssd'], avoid: ['loud'] } }))

function nodesOf(
  vm: VmDefinition,
  { old = '', architecture = 'x86_64', ceph = '' } = {},
): VmManager {
  const details = detailsOf({ architecture, machineTypes: ['pc-q35-7.2', 'virt-7.2'] } as never)
  const placement = new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: () => ({ rank: 'trusted' }) },
    fabric: { nodeId: 'self', roundTripMs: () => 1 },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    labels: () => LABELS,
    members: () => [...LABELS].map(([node, labels]) => ({ node, labels })),
    offersOf: () =>
      [...LABELS.keys()].map((node) => ({
        node,
        details: { ...details, ...(node === old && { definitions: ['1', '2', '3', '4'] }) },
      })),
    cephNodesFor: () => ids(ceph),
    gateways: () => [],
    definitions: () => [],
    activeOf: () => undefined,
  } as unknown as PlacementDeps)
  return {
    placement,
    nodes: { findHosts: placement.hosts.bind(placement) },
    formats: {},
    images: { findMade: () => Promise.resolve() },
    definitions: { find: () => vm },
    leases: { view: () => ({ active: vm.hosts[0] }) },
    volumes: { show: () => ({ state: 'healthy' }) },
  } as unknown as VmManager
}

const planNew = (standbyCount: number, rules: object, old = '') => {
  const wish = { name: 'db', image: 'redis', network: false, backups: standbyCount, rules }
  const vms = nodesOf(someVm(), { old, architecture: hostArchitecture() })
  return vmPlan(vms, VM_COMMANDS['vm.plan'].input.parse(wish), {})
}

it('a new VM and its standbys follow its rules', async () => {
  expect((await planNew(1, { prefer: ['loud'] })).hosts).toEqual(['c', 'a'])
  expect(await planNew(4, { require: ['ssd'], avoid: ['loud'] })).toMatchObject({
    hosts: ['b', 'd', 'c'],
    unable: [{ node: 'a', why: 'it lacks the required label ssd' }],
  })
  expect((await planNew(1, { require: ['sdd'] })).lacks.join()).toContain('labels are loud, ssd')
})

it('so do the replacement of a host, and a boot after all hosts were lost', async () => {
  const vm = ruled('bx')
  expect(await nodesOf(vm).placement.plan(vm, new Set(ids('x')))).toEqual(['b', 'd'])
  expect(await planBoot(nodesOf(vm), ruled('xy'))).toMatchObject({ hosts: ['b', 'd'], version: 8 })
})

it('a host that breaks require stays, but the guest cannot migrate to it', async () => {
  const vm = ruled('ba')
  const vms = nodesOf(vm)
  expect(await vms.placement.plan(vm)).toEqual(['b', 'a'])
  expect(vms.placement.brokenRules(vm)).toMatchObject([{ fix: 'mycelium rebalance' }])
  await expect(vmMigrate(vms, { name: 'db', to: 'a' }, {})).rejects.toThrow(
    'db cannot run on a: it lacks the required label ssd',
  )
})

it('only require needs a version that older daemons leave alone', async () => {
  const vm = ruled('bd')
  expect(decodeDefinition(encodeDefinition(vm))).toMatchObject({ version: 8, rules: vm.rules })
  expect(withVersion({ ...vm, rules: { prefer: ['ssd'] } }).version).toBe(2)
  expect((await planNew(1, { require: ['ssd'] }, 'b')).hosts).toEqual(['c', 'd'])
  expect(() => nodesOf(vm, { old: 'a' }).placement.checkReaders(vm)).not.toThrow()
  expect(() => nodesOf(vm, { old: 'd' }).placement.checkReaders(vm)).toThrow(
    'd runs a release without --require',
  )
})

it('snapshots and backups keep the rules', () => {
  expect(templateOf(ruled('bd')).settings.rules).toEqual({ require: ['ssd'], avoid: ['loud'] })
})

it('a VM on Ceph gets only new hosts that can use it, and keeps those that it has', async () => {
  const vm = someVm({ hosts: ids('ax'), survive: 'disk' })
  const planWith = (ceph: string, one = vm) =>
    nodesOf(one, { ceph }).placement.plan(one, new Set(ids('x')))
  expect(await planWith('d')).toEqual(['a', 'd'])
  expect(await planWith('')).toEqual(['a', 'b'])
  expect(await planWith('d', someVm({ hosts: ids('ax') }))).toEqual(['a', 'b'])
})
