import { offersOfFormats, type SharedState } from '@mycelium/component'
import { createTestNetwork } from '@mycelium/component/testing'
import type { HostAbilities } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { GATEWAY_SERVICE } from '@mycelium/lan/core'
import { createVirtualClock } from '@mycelium/simulator'
import type { ServiceDetails } from '@mycelium/spores'
import { expect, it, onTestFinished } from 'vitest'
import {
  decodeDefinition,
  encodeDefinition,
  type VmDefinition,
  withVersion,
} from '../../../src/component/definition.ts'
import { planBoot } from '../../../src/component/handlers/plan-boot.ts'
import { detailsOf, readerDetails } from '../../../src/component/offer/abilities.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { NewFormats } from '../../../src/component/placement/new-formats.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import { someVm } from '../../some-vm.ts'

const X86: HostAbilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }
const CURRENT = detailsOf({ ...X86, hasOffloads: true })
const UNABLE = detailsOf({ ...X86, hasOffloads: false })
const RELEASED = { ...detailsOf(X86), definitions: ['1', '2', '3', '4', '10'] }
const TRYING = { ...CURRENT, ...readerDetails({ isInTry: true }) }

/** Starts a network with the two hosts of a VM, a spare host, and a gateway. */
async function start() {
  const clock = createVirtualClock()
  const network = await createTestNetwork({ clock }, { components: [] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const context = await (await network.add('full')).contextWith([])
  const add = async () => (await (await network.add('light')).contextWith([])).membership.node
  const first = context.membership.node
  const [second, spare, gateway] = [await add(), await add(), await add()]
  const offers = new Map<NodeId, ServiceDetails>(
    [first, second, spare, gateway].map((node) => [node, CURRENT]),
  )
  const placement = new Placement({
    clock,
    trust: { standingOf: () => ({}) },
    fabric: { nodeId: first, roundTripMs: () => 1 },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    offersOf: (service: string) =>
      [...offers]
        .filter(([node]) => (node === gateway) === (service === GATEWAY_SERVICE))
        .map(([node, details]) => ({ node, details })),
    gateways: () => [],
    definitions: () => [],
    activeOf: () => undefined,
  } as unknown as PlacementDeps)
  const vm = someVm({ hosts: [first, second], gateways: [gateway] })
  const nodes = { first, second, spare, gateway }
  /** The nodes that will always read the later formats. */
  const readers = new Set(offers.keys())
  const formatsOf = (version = context.version) => {
    const [formats] = offersOfFormats({ 'vm-cold-ceiling': 1 })
    const offersOf = () => [...readers].map((node) => ({ ...formats, node }))
    const directory = { node: () => ({ version }), offersOf } as unknown as SharedState['directory']
    const all = Object.values(nodes).map((node) => ({ node }))
    const members = (() => all) as unknown as typeof context.members
    return new NewFormats({ ...context, directory, members, network: 'garden' }, placement)
  }
  const renew = (version?: string, changes: Partial<VmDefinition> = {}) =>
    formatsOf(version).withNewDevices(Object.assign(vm, changes))
  const lanMacOf = (name: string, version?: string) =>
    formatsOf(version).planLanMac({ ...vm, name })
  return { nodes, offers, readers, placement, vm, renew, lanMacOf }
}

it('a VM with a TPM passes over a host without swtpm, and one of a release', async () => {
  const { nodes, offers, placement, vm } = await start()
  offers.set(nodes.second, { ...CURRENT, noTpm: ['swtpm is not installed'] })
  offers.set(nodes.spare, { ...CURRENT, definitions: ['1', '2', '12'] })
  const reasons = async (one: VmDefinition) =>
    (await placement.hosts(one)).map(({ unfit }) => unfit)
  expect(await reasons(vm)).toEqual([undefined, undefined, undefined])
  expect(await reasons(withVersion({ ...vm, tpm: true }))).toEqual([
    undefined,
    'it cannot give the VM a TPM: swtpm is not installed',
    expect.stringContaining('too old'),
  ])
})

it('a VM gets new devices in a definition that older releases do not read', async () => {
  const { nodes, offers, renew } = await start()
  offers.set(nodes.spare, UNABLE)
  const stored = decodeDefinition(encodeDefinition(renew()))
  expect(stored).toMatchObject({ version: 11, hardware: { deviceVersion: 2 } })
})

it.each([
  ['a host runs an older release', 'second', RELEASED],
  ['a gateway runs an older release', 'gateway', RELEASED],
  ['a host may return to an older release', 'second', TRYING],
  ['a gateway may return to an older release', 'gateway', TRYING],
  ['a host cannot offer them', 'second', UNABLE],
  ['a host is away', 'second', undefined],
] as const)('a VM keeps its devices while %s', async (_, name, details) => {
  const { nodes, offers, vm, renew } = await start()
  if (details) offers.set(nodes[name], details)
  else offers.delete(nodes[name])
  expect(renew()).toBe(vm)
})

it('a VM keeps its devices while a full node runs another release', async () => {
  const { vm, renew } = await start()
  expect(renew('0.0.0-older')).toBe(vm)
})

it.each([
  [UNABLE, /^its QEMU cannot load network_card.so/],
  [RELEASED, /^its mycelium is too old/],
])('a host that cannot offer new devices is unfit, with the reason', async (details, reason) => {
  const { nodes, offers, placement, renew } = await start()
  const vm = renew()
  offers.set(nodes.spare, details).set(nodes.second, TRYING)
  const candidates = await placement.candidates(vm)
  expect(candidates.filter(({ unfit }) => unfit)).toMatchObject([
    { node: nodes.spare, unfit: expect.stringMatching(reason) as string },
  ])
})

const COLD = { survive: 'disk', memoryMebibytes: 1_024, memoryFloorMebibytes: 256 } as const

it('a cold guest gets a ceiling only if every member will always enforce it', async () => {
  const { nodes, readers, renew } = await start()
  expect(renew(undefined, COLD).hasColdCeiling).toBe(true)
  readers.delete(nodes.spare)
  expect(renew(undefined, COLD).hasColdCeiling).toBeUndefined()
  expect(renew(undefined, { hasColdCeiling: true }).hasColdCeiling).toBe(true)
})

it('a host that would ignore the ceiling of a cold guest is unfit for it', async () => {
  const { nodes, offers, placement, renew } = await start()
  const { keepsColdCeilings: _, ...earlier } = CURRENT
  const vm = renew(undefined, COLD)
  offers.set(nodes.spare, earlier)
  expect(await placement.unfitFor(vm)).toEqual(new Set([nodes.spare]))
})

it('a boot keeps new devices, unless that would cost a host', async () => {
  const { nodes, offers, placement, renew } = await start()
  const [vms, vm] = [{ placement, formats: {} } as VmManager, renew()]
  expect(await planBoot(vms, vm)).toMatchObject({ version: 11, hardware: { deviceVersion: 2 } })
  const kvm = { maker: 'GenuineIntel', features: [] }
  for (const node of vm.hosts) offers.set(node, detailsOf({ ...X86, kvm, hasOffloads: true }))
  const faster = await planBoot(vms, { ...vm, survive: 'disk' })
  expect(faster).toMatchObject({ accelerator: 'kvm', hardware: { deviceVersion: 2 } })
  offers.set(nodes.second, UNABLE)
  const { hosts, hardware, version } = await planBoot(vms, vm)
  expect([hosts, hardware?.deviceVersion, version]).toEqual([vm.hosts, undefined, 2])
})

it('a VM gets a card on the LAN only if all its nodes read that for good', async () => {
  const { nodes, offers, vm, lanMacOf } = await start()
  const lanMac = lanMacOf('hub')
  expect([lanMacOf('hub'), lanMacOf('copy')].map((one) => one === lanMac)).toEqual([true, false])
  const stored = decodeDefinition(encodeDefinition(withVersion({ ...vm, lanMac })))
  expect(stored).toMatchObject({ version: 12, lanMac })
  expect(() => lanMacOf('hub', '0.0.1')).toThrow('runs another release')
  for (const details of [RELEASED, TRYING]) {
    offers.set(nodes.gateway, details)
    expect(() => lanMacOf('hub')).toThrow('runs another release')
  }
})
