/** Tests that the trust rank of nodes affects every path that chooses a VM's hosts. */
import type { Standing } from '@mycelium/component'
import type { HostAbilities } from '@mycelium/endophyte'
import { hostArchitecture } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import type { ServiceDetails } from '@mycelium/spores'
import { expect, it } from 'vitest'
import { detailsOf } from '../../../src/component/offer/abilities.ts'
import { type CommandInput, VM_COMMANDS } from '../../../src/component/commands.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import { vmMigrate } from '../../../src/component/handlers/migrate.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

/** A new VM has this machine's architecture. */
const own = { architecture: hostArchitecture(), machineTypes: ['pc-q35-7.2', 'virt-7.2'] }

function nodesOf(
  ranks: Record<string, Standing['rank']>,
  abilities: HostAbilities = own,
  more: ServiceDetails = {},
): VmManager {
  const placement = new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: (node: NodeId) => ({ rank: ranks[node] }) },
    fabric: { nodeId: 'self', roundTripMs: () => 1 },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    offersOf: () =>
      Object.keys(ranks).map((node) => ({ node, details: { ...detailsOf(abilities), ...more } })),
    gateways: () => [],
    definitions: () => [],
    activeOf: () => undefined,
  } as unknown as PlacementDeps)
  return {
    placement,
    nodes: { findHosts: placement.hosts.bind(placement) },
    formats: {},
    images: { findMade: () => Promise.resolve() },
    definitions: { find: () => someVm({ hosts: ['x', 'y'] as NodeId[] }) },
    leases: { view: () => ({ active: 'x' }) },
    volumes: { show: () => ({ state: 'degraded' }) },
  } as unknown as VmManager
}

const RANKS = { a: 'barred', b: 'unproven', c: 'trusted' } as const
const x86 = { architecture: 'x86_64' as const, machineTypes: ['pc-q35-7.2'] }

async function planNew(ranks: Record<string, Standing['rank']>, standbyCount: number) {
  const wish = { name: 'db', image: 'redis', network: false, backups: standbyCount }
  const input: CommandInput<'vm.plan'> = VM_COMMANDS['vm.plan'].input.parse(wish)
  return await vmPlan(nodesOf(ranks), input, {})
}

it('a new VM prefers trusted to unproven nodes, and reports barred ones as unusable', async () => {
  const unable = [{ node: 'a', why: 'it is barred: see mycelium trust a' }]
  const rest = { lacks: [], unable, warnings: [expect.stringMatching(/^the guest is emulated/)] }
  expect(await planNew(RANKS, 0)).toEqual({ hosts: ['c'], ...rest })
  const link = { bytesPerSecond: 117_500_000, source: 'assumed' }
  expect(await planNew(RANKS, 2)).toEqual({ hosts: ['c', 'b'], link, ...rest })
  expect((await planNew({ a: 'barred' }, 0)).lacks).toEqual([
    'no node can run it (a: it is barred: see mycelium trust a)',
  ])
})

it('the same order applies to a VM that reboots or has lost its hosts', async () => {
  const [vms, vm] = [nodesOf(RANKS, x86), someVm({ hosts: ['x', 'y'] as NodeId[] })]
  expect(await planBoot(vms, vm)).toMatchObject({ hosts: ['c', 'b'] })
  expect(await vms.placement.plan(vm, new Set(vm.hosts))).toEqual(['c', 'b'])
})

it('a barred node keeps its VMs, but no VM can migrate to it', async () => {
  const vms = nodesOf(RANKS, x86)
  expect(await vms.placement.plan(someVm())).toEqual(['a', 'b'])
  await expect(vmMigrate(vms, { name: 'db', to: 'a' }, {})).rejects.toThrow(
    'db cannot run on a: it is barred',
  )
})

it('a plan reports the pause that hashing would cause, in either survive mode', async () => {
  const vms = nodesOf(RANKS, { ...own, tracking: { tier: 'hash', hashMsPerGibibyte: 100 } })
  const wish = {
    name: 'db',
    image: 'redis',
    network: false,
    memoryMebibytes: 512,
    accelerator: 'tcg',
  }
  const plan = (survive: string) =>
    vmPlan(vms, VM_COMMANDS['vm.plan'].input.parse({ ...wish, survive }), {})
  const warnings = [expect.stringContaining('up to 50 ms')]
  expect(await plan('memory')).toMatchObject({ hashPauseMs: 50, warnings })
  expect(await plan('disk')).toMatchObject({ hashPauseMs: 50 })
})

it('a node that advertises its demotion keeps its VMs, but no VM can migrate to it', async () => {
  const vms = nodesOf({ a: 'trusted', b: 'trusted' }, x86, { demoted: [] })
  expect(await vms.placement.plan(someVm())).toEqual(['a', 'b'])
  await expect(vmMigrate(vms, { name: 'db', to: 'a' }, {})).rejects.toThrow('it is demoted')
})
