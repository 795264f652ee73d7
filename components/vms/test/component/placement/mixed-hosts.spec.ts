/** Placement of VMs on hosts whose CPUs differ, from what the hosts offer. */
import type { HostAbilities } from '@mycelium/endophyte'
import { hostArchitecture } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { detailsOf } from '../../../src/component/offer/abilities.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { describeVm } from '../../../src/component/describe/describe-vm.ts'
import { planPlatform, TOO_OLD } from '../../../src/component/placement/fit-hosts.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'
import { someVm } from '../../some-vm.ts'

type Host = HostAbilities & { readonly isReleased?: true }
type Hosts = Readonly<Record<string, Host>>

const NO_KVM: Host = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }
const INTEL: Host = { ...NO_KVM, kvm: { maker: 'GenuineIntel', features: ['avx2', 'md-clear'] } }
const OLDER_INTEL: Host = { ...NO_KVM, kvm: { maker: 'GenuineIntel', features: [] } }
const AMD: Host = { ...NO_KVM, kvm: { maker: 'AuthenticAMD', features: ['avx2', 'ibpb'] } }
const board = (core: string, gic: 2 | 3): Host => ({
  ...{ architecture: 'aarch64', machineTypes: ['virt-7.2'] },
  kvm: { maker: core, features: [], arm: { gicVersions: [gic], coreKinds: [core] } },
})
const [PI_4, PI_5, SERVER] = [board('a72', 2), board('a76', 2), board('n1', 3)]
const released = (host: Host): Host => ({ ...host, isReleased: true })

function networkOf(hosts: Hosts): VmManager {
  const offers = Object.entries(hosts).map(([node, host]) => {
    const { givesOwnCpu: _, ...old } = detailsOf(host)
    return { node, details: host.isReleased ? old : detailsOf(host) }
  })
  const placement = new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: () => ({ rank: 'trusted' }) },
    fabric: { nodeId: 'self', roundTripMs: () => 1 },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    offersOf: () => offers,
    gateways: () => [],
    definitions: () => [],
    activeOf: () => undefined,
  } as unknown as PlacementDeps)
  const images = { findMade: () => Promise.resolve() }
  return {
    placement,
    images,
    nodes: { findHosts: placement.hosts.bind(placement) },
    formats: {},
  } as unknown as VmManager
}

async function create(hosts: Hosts, more: Partial<VmDefinition> = { survive: 'disk' }) {
  const vm = someVm({ hosts: [], ...more })
  const wishes = { architecture: hosts['a']!.architecture, cpus: 1, namesGic: true }
  const known = await networkOf(hosts).placement.hosts(vm)
  const plan = planPlatform(known, wishes, { ...vm, lost: new Set<NodeId>() })
  return { ...vm, ...plan?.platform, hosts: [...(plan?.hosts ?? [])] }
}

const boot = async (vm: VmDefinition, hosts: Hosts) => ({
  ...vm,
  ...(await planBoot(networkOf(hosts), vm)),
})
const outline = ({ accelerator, hosts }: VmDefinition): string => `${accelerator} ${hosts.join('')}`

async function show(vm: VmDefinition, hosts: Hosts) {
  const now = { active: 'a', view: { epoch: 1n }, record: { state: 'running', inSync: [] } }
  const candidates = await networkOf(hosts).placement.candidates(vm)
  return describeVm({ voterCount: 3, gateway: undefined }, vm, now as unknown as VmView, candidates)
}

describe.each([
  ['Intel with AMD', { a: INTEL, b: AMD }],
  ['a Pi 4 with a Pi 5', { a: PI_4, b: PI_5 }],
  ['boards with different GICs', { a: SERVER, b: PI_5 }],
])('on %s', (_, hosts) => {
  it.each(['disk', 'restart'] as const)('a VM with %s gets KVM, and keeps it', async (survive) => {
    const vm = await create(hosts, { survive })
    expect(outline(vm)).toBe('kvm ab')
    expect(outline(await boot(vm, hosts))).toBe('kvm ab')
    const { unable, warnings, emulationCost } = await show(vm, hosts)
    expect([unable, warnings]).toEqual([[], undefined])
    expect(emulationCost).toMatch(/^the guest would be emulated.* With KVM b could not take it/)
  })

  it('a VM with memory is emulated, and its warning names the way out', async () => {
    const vm = await create(hosts, {})
    expect(outline(vm)).toBe('tcg ab')
    expect((await show(vm, hosts)).warnings).toEqual([
      expect.stringContaining('To do: choose --survive disk'),
    ])
  })
})

it('a plan has the cost of memory in either mode, if the mode makes a difference', async () => {
  const [one, other] = hostArchitecture() === 'x86_64' ? [INTEL, AMD] : [PI_4, PI_5]
  const { kvm: _, ...emulating } = one
  const costOf = async (hosts: Hosts, more: object = {}): Promise<string | undefined> => {
    const wish = { name: 'db', image: 'redis', network: false, ...more }
    const input = VM_COMMANDS['vm.plan'].input.parse(wish)
    return (await vmPlan(networkOf(hosts), input, {})).emulationCost
  }
  for (const survive of ['memory', 'disk']) {
    expect(await costOf({ a: emulating, b: one, c: other }, { survive })).toMatch(/its CPU is from/)
    expect(await costOf({ a: one, b: other, c: other }, { survive })).toBeUndefined()
  }
  expect(await costOf({ a: one, b: other }, { backups: 0 })).toBeUndefined()
  expect(await costOf({ a: one, b: other }, { accelerator: 'tcg' })).toBeUndefined()
  expect(await costOf({ a: one, b: emulating })).toBeUndefined()
  expect(await costOf({ a: one, b: released(other) })).toBeUndefined()
})

it('any node with KVM replaces a lost host, and only KVM is asked for', async () => {
  const vm = await create({ a: INTEL, b: INTEL })
  const replaceBy = (c: Host) =>
    networkOf({ a: INTEL, c }).placement.plan(vm, new Set(['b' as NodeId]))
  expect(await replaceBy(AMD)).toEqual(['a', 'c'])
  expect(await replaceBy(OLDER_INTEL)).toEqual(['a', 'c'])
  expect(await replaceBy(NO_KVM)).toEqual(['a', 'b'])
  const { message } = await show({ ...vm, hosts: ['a' as NodeId] }, { a: INTEL })
  expect(message).toContain('an x86 machine with KVM, with QEMU')
})

it('an emulated VM with disk gets KVM at its next boot, if all its hosts allow it', async () => {
  const vm = await create({ a: released(INTEL), b: released(AMD) })
  expect(outline(vm)).toBe('tcg ab')
  const mixed = { a: INTEL, b: AMD }
  expect((await show(vm, mixed)).warnings).toEqual([expect.stringMatching(/start it again$/)])
  expect(outline(await boot(vm, mixed))).toBe('kvm ab')
  expect(outline(await boot(vm, { a: INTEL }))).toBe('tcg ab')
  expect(outline(await boot(vm, { a: INTEL, b: NO_KVM }))).toBe('tcg ab')
  expect(outline(await boot({ ...vm, keepsAccelerator: true }, mixed))).toBe('tcg ab')
})

describe('a host of an older release', () => {
  it('makes a mixed pair emulate, with the advice to update it', async () => {
    const hosts = { a: released(INTEL), b: AMD }
    const vm = await create(hosts)
    expect(outline(vm)).toBe('tcg ab')
    expect((await show(vm, hosts)).warnings).toEqual([
      expect.stringContaining('To do: update mycelium on its hosts'),
    ])
  })

  it('gets a VM only together with hosts that have the CPU in its definition', async () => {
    const old = released(INTEL)
    expect(outline(await create({ a: old, b: INTEL }))).toBe('kvm ab')
    expect(outline(await create({ a: old, b: old, c: AMD }))).toBe('kvm ab')
    expect(outline(await create({ a: old, b: AMD, c: INTEL }))).toBe('kvm ac')
    expect(
      outline(await create({ a: old, b: AMD, c: OLDER_INTEL }, { survive: 'disk', backups: 2 })),
    ).toBe('tcg abc')
    const unableFor = async (b: Host, c: Host) =>
      (await show(await create({ a: INTEL, b }), { a: INTEL, b, c })).unable
    expect(await unableFor(INTEL, old)).toEqual([])
    expect(await unableFor(AMD, old)).toEqual([{ node: 'c', why: TOO_OLD }])
    expect((await unableFor(old, AMD))?.[0]?.why).toMatch(/^its CPU is from AMD/)
  })

  it('finds the CPU of one of its hosts in the definition', async () => {
    const vm = await create({ a: AMD, b: INTEL, c: INTEL }, { survive: 'disk', backups: 0 })
    expect(vm).toMatchObject({ hosts: ['a'], hardware: { cpuMaker: 'AuthenticAMD' } })
  })
})
