/** Placement of VMs on arm64 hosts with KVM, from what the hosts offer. */
import type { ArmTraits, HostAbilities } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { abilitiesIn, detailsOf } from '../../../src/component/offer/abilities.ts'
import { VMS_SERVICE } from '../../../src/constants.ts'
import {
  decodeDefinition,
  encodeDefinition,
  versionOf,
  type VmDefinition,
} from '../../../src/component/definition.ts'
import { planPlatform } from '../../../src/component/placement/fit-hosts.ts'
import { hostWarnings } from '../../../src/component/placement/host-warnings.ts'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

const EMULATING: HostAbilities = { architecture: 'aarch64', machineTypes: ['virt-7.2'] }
const RELEASED = { ...EMULATING, kvm: { maker: 'a76', features: [] } }
const READS_4 = { definitions: ['1', '2', '3', '4'] }

function board(traits: Partial<ArmTraits> = {}): HostAbilities {
  const registers = { count: 250, digest: 'old' }
  const arm = { gicVersions: [3 as const], coreKinds: ['a76'], registers, ...traits }
  return { ...RELEASED, kvm: { ...RELEASED.kvm, arm } }
}

const [GIC_3, GIC_2] = [board(), board({ gicVersions: [2] })]
const BOTH_GICS = board({ gicVersions: [3, 2] })
const MIXED_CORES = board({ coreKinds: ['a55', 'a76'] })
const NEWER_KERNEL = board({ registers: { count: 260, digest: 'new' } })

/** Returns a placement in which the node `a` runs the VM. */
function placementOf(hosts: Record<string, HostAbilities>, gateways: object[] = []): Placement {
  const offers = Object.entries(hosts).map(([node, abilities]) => {
    return { node, details: { ...detailsOf(abilities), ...(abilities === RELEASED && READS_4) } }
  })
  return new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: () => ({ rank: 'trusted' }) },
    fabric: { nodeId: 'self', roundTripMs: () => 1 },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    offersOf: (service: string) => (service === VMS_SERVICE ? offers : gateways),
    gateways: () => [],
    definitions: () => [],
    activeOf: () => 'a',
  } as unknown as PlacementDeps)
}

async function planNew(placement: Placement, more: Partial<VmDefinition> = {}) {
  const vm = someVm({ hosts: [], ...more })
  const known = await placement.hosts(vm)
  const wishes = {
    architecture: 'aarch64',
    cpus: vm.cpus,
    namesGic: placement.isReadByAll(5),
  } as const
  const plan = planPlatform(known, wishes, { ...vm, lost: new Set<NodeId>() })
  const planned = { ...vm, ...plan?.platform, hosts: [...(plan?.hosts ?? [])] }
  return { ...planned, version: versionOf(planned), ...hostWarnings(planned, known) }
}

async function whyUnfit(vm: VmDefinition, a: HostAbilities, b: HostAbilities) {
  return (await placementOf({ a, b }).candidates(vm)).map(({ unfit }) => unfit)
}

it('the capabilities of an arm64 host survive encoding and decoding', () => {
  expect(abilitiesIn(detailsOf(BOTH_GICS))).toEqual(BOTH_GICS)
})

describe('a new VM', () => {
  it.each([
    [3, BOTH_GICS, GIC_3],
    [3, BOTH_GICS, BOTH_GICS],
    [2, BOTH_GICS, GIC_2],
  ])('gets the best GIC that its hosts share (%i), in version 5', async (gicVersion, a, b) => {
    const vm = await planNew(placementOf({ a, b }))
    expect(vm).toMatchObject({ version: 5, accelerator: 'kvm', hardware: { gicVersion } })
    expect(decodeDefinition(encodeDefinition(vm))?.hardware?.gicVersion).toBe(gicVersion)
    expect(decodeDefinition(encodeDefinition({ ...vm, version: 4 }))).toBeUndefined()
  })

  it('has no GIC version while a host or gateway is too old to read it', async () => {
    const withOldHost = placementOf({ a: GIC_3, b: RELEASED })
    const withOldGateway = placementOf({ a: GIC_3, b: GIC_3 }, [{ details: READS_4 }])
    for (const placement of [withOldHost, withOldGateway]) {
      const { version, accelerator, hardware } = await planNew(placement)
      expect([version, accelerator, hardware?.gicVersion]).toEqual([2, 'kvm', undefined])
    }
  })

  it.each([
    [/has no GICv3/, GIC_2],
    [/its cores are of the kinds a55 and a76, and the VM runs on a76/, MIXED_CORES],
    [/other CPU registers \(260\) than the VM has \(250\)/, NEWER_KERNEL],
  ])('avoids an incompatible host, or is emulated with the warning %s', async (why, b) => {
    const amongThree = await planNew(placementOf({ a: GIC_3, b, c: GIC_3 }))
    expect(amongThree).toMatchObject({ accelerator: 'kvm', hosts: ['a', 'c'] })
    const { version, accelerator, warnings } = await planNew(placementOf({ a: GIC_3, b }))
    expect([version, accelerator, warnings]).toEqual([2, 'tcg', [expect.stringMatching(why)]])
  })

  it('that reboots after a failure does not need matching host kernels', async () => {
    const vm = await planNew(placementOf({ a: GIC_3, b: NEWER_KERNEL }), { survive: 'disk' })
    expect(vm).toMatchObject({ accelerator: 'kvm', hosts: ['a', 'b'] })
  })

  it('with more than 8 CPUs gets no GICv2', async () => {
    const vm = await planNew(placementOf({ a: GIC_2, b: GIC_2 }), { cpus: 8 })
    expect(await whyUnfit(vm, GIC_2, GIC_2)).toEqual([undefined, undefined])
    expect(await whyUnfit({ ...vm, cpus: 9 }, GIC_2, GIC_2)).toContain(
      'a GICv2 cannot serve 9 CPUs',
    )
  })
})

describe('an existing VM', () => {
  const boot = async (vm: VmDefinition, hosts: Record<string, HostAbilities>) => {
    const vms = { placement: placementOf(hosts), formats: {} } as VmManager
    return { ...vm, ...(await planBoot(vms, vm)) }
  }

  it('may move to a newer kernel, but not back, and boots with KVM meanwhile', async () => {
    const vm = await planNew(placementOf({ a: GIC_3, b: GIC_3 }))
    expect(await whyUnfit(vm, GIC_3, NEWER_KERNEL)).toEqual([undefined, undefined])
    expect((await whyUnfit(vm, NEWER_KERNEL, GIC_3))[1]).toMatch(/install the same kernel/)
    expect(await boot(vm, { a: GIC_3, b: NEWER_KERNEL })).toEqual(vm)
  })

  it('of version 5 is not placed on a host that runs an older release', async () => {
    const vm = await planNew(placementOf({ a: GIC_3 }))
    expect((await whyUnfit(vm, GIC_3, RELEASED))[1]).toMatch(/update its mycelium/)
  })

  it('without a GIC version gets none, and needs hosts with the same QEMU default', async () => {
    const vm = await planNew(placementOf({ a: RELEASED, b: RELEASED }))
    expect(await boot(vm, { a: GIC_3, b: GIC_3 })).toEqual(vm)
    expect((await whyUnfit(vm, GIC_3, BOTH_GICS))[1]).toMatch(/GICv2, and the VM has a GICv3/)
  })

  it('drops to version 4 when it boots emulated', async () => {
    const vm = await planNew(placementOf({ a: GIC_3, b: GIC_3 }), { belongsTo: 'someone' })
    const booted = await boot(vm, { a: GIC_3, b: EMULATING })
    expect(decodeDefinition(encodeDefinition(booted))).toMatchObject({
      version: 4,
      accelerator: 'tcg',
    })
  })
})
