/** Tests what a VM's tuning does to its creation, its repair, a drain and `rebalance`. */
import { hostArchitecture } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { detailsOf } from '../../../src/component/offer/abilities.ts'
import { type CallVms, reviewManifest } from '../../../src/component/cli/review.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { hostWarnings } from '../../../src/component/placement/host-warnings.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import type { VmTuning } from '../../../src/schemas/tuning.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { planVmMoves } from '../../../src/core/moves/plan-vm-moves.ts'
import { ids } from '../../core/placement/layout-kit.ts'
import { someVm } from '../../some-vm.ts'

const NODES = {
  a: { zone: 'x', rttMs: 1, points: 900, cores: 8 },
  b: { zone: 'x', rttMs: 2, points: 500, cores: 2 },
  c: { zone: 'y', rttMs: 9, points: 600, cores: 4 },
  d: { zone: 'y', rttMs: 8, points: 800, cores: 2 },
  e: { zone: 'x', rttMs: 3, points: 700, cores: 2 },
}
type Name = keyof typeof NODES
const X86 = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2', 'virt-7.2'] } as const
const OTHER = someVm({ name: 'other', hosts: ids('b') })

function placementOf({ others = [OTHER], details = {}, drained = '' } = {}): Placement {
  return new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: (node: Name) => ({ rank: 'trusted', points: NODES[node].points }) },
    fabric: { roundTripMs: (node: Name) => NODES[node].rttMs },
    directory: { node: (node: Name) => NODES[node] },
    workload: { drainOf: (node: Name) => (node === drained ? 'for-good' : undefined) },
    listLeases: () => ({ leases: [] }),
    offersOf: () =>
      Object.entries(NODES).map(([node, { zone }]) => {
        return { node, details: { ...detailsOf(X86), zone: [zone], ...details } }
      }),
    gateways: () => [],
    definitions: () => others,
    activeOf: () => 'a',
  } as unknown as PlacementDeps)
}

const inputOf = (wishes: object) =>
  VM_COMMANDS['vm.plan'].input.parse({ name: 'db', image: 'os', network: false, ...wishes })

async function planNew(wishes: object, { details = {}, others = [OTHER], image = {} } = {}) {
  const own = { architecture: [hostArchitecture()], ...details }
  const placement = placementOf({ others, details: own })
  const vms = {
    placement,
    nodes: { findHosts: placement.hosts.bind(placement) },
    formats: {},
    images: { findMade: async () => ({ kernelArguments: '', memoryMebibytesMin: 0, ...image }) },
    definitions: { find: () => undefined },
  } as unknown as VmManager
  return await vmPlan(vms, inputOf({ fits: true, ...wishes }), {})
}

async function movesOf(vm: VmDefinition): Promise<string[]> {
  const candidates = await placementOf().candidates(vm)
  const [active, ...standbys] = vm.hosts as [NodeId]
  const { moves } = planVmMoves([{ ...vm, active, standbys, candidates, isChanging: false }])
  return moves.map(({ from, to }) => from + to)
}

it.each<[VmTuning, string, string]>([
  [{}, 'e', 'd'],
  [{ selection: 'latency-optimized' }, 'b', 'e'],
  [{ selection: 'trust' }, 'd', 'e'],
  [{ selection: 'spread' }, 'd', 'c'],
  [{ selection: 'latency-optimized', isDedicated: true }, 'e', 'd'],
])('with %j the standby is %s, and %s after its loss or drain', async (tuning, first, next) => {
  const vm = someVm({ tuning, hosts: ids(`a${first}`) })
  expect((await planNew({ tuning })).hosts).toEqual(vm.hosts)
  expect(await placementOf().plan(vm, new Set(ids(first)))).toEqual(['a', next])
  expect(await placementOf({ drained: first }).plan(vm)).toEqual(['a', next, first])
  expect(await movesOf(vm)).toEqual([])
})

it('other VMs keep off the hosts of a dedicated one, even those that they prefer', async () => {
  const others = [{ ...OTHER, hosts: ids('ab'), tuning: { isDedicated: true } } as const]
  const vm = someVm({ hosts: ids('c'), rules: { prefer: ['b'] } })
  expect(await placementOf({ others }).plan(vm)).toEqual(['c', 'e'])
})

it.each<[VmTuning, string, string]>([
  [{ isDedicated: true }, 'it is not dedicated: other VMs are on b.', 'be'],
  [{ selection: 'spread' }, 'it is not spread: a, b are', 'bd'],
])('hosts that break %j cause a warning and a move', async (tuning, warning, move) => {
  const vm = someVm({ tuning, keepsAccelerator: true })
  const { warnings } = hostWarnings(vm, await placementOf().candidates(vm))
  expect(warnings).toEqual([expect.stringContaining(warning)])
  expect(await movesOf(vm)).toEqual([move])
})

it('a move for another reason keeps the hosts spread', async () => {
  const vm = someVm({ tuning: { selection: 'spread' }, hosts: ids('ad'), rules: { avoid: ['d'] } })
  expect(await movesOf(vm)).toEqual(['dc'])
})

it('what a host reports to lack becomes a warning', async () => {
  const vm = someVm({ tuning: { cpuPinning: true } })
  const placement = placementOf({ details: { untuned: [`${vm.id}/0 it lacks`] } })
  expect(hostWarnings(vm, await placement.candidates(vm)).warnings).toContain('on b it lacks')
})

it.each([
  [0, 8],
  [1, 4],
  [2, 2],
])('a manifest with %i standbys gets %i of its 16 CPUs', async (standbyCount, instead) => {
  const unmet = [{ setting: 'cpus', instead }]
  expect(await planNew({ cpus: 16, backups: standbyCount })).toMatchObject({ lacks: [], unmet })
})

it.each<[object, object, string]>([
  [{ diskMebibytes: 8 }, {}, 'os has no disk'],
  [{ diskMebibytes: 8 }, { image: { diskBytes: 2 ** 24 } }, 'the disk has 16 MiB'],
  [{ diskBus: 'sata' }, {}, 'boots our kernel'],
  [{ tuning: { cpuPinning: true } }, { details: { definitions: ['2'] } }, 'older release'],
])('a manifest with %j is deployed despite %j', async (wishes, network, why) => {
  const unmet = [{ why: expect.stringContaining(why) }]
  expect(await planNew(wishes, network)).toMatchObject({ lacks: [], unmet })
})

it('an older daemon gets no setting that it would ignore or refuse', async () => {
  const call = (async () => ({ hosts: [], lacks: [] })) as CallVms
  const asked = inputOf({ cpus: 4, diskMebibytes: 8, tuning: { cpuPinning: true } })
  const { wanted, warnings } = await reviewManifest(call, asked, undefined)
  expect(wanted).toEqual(inputOf({}))
  expect(warnings).toEqual(Array(3).fill(expect.stringContaining('restart the daemon')))
})
