import type { GuestPlatform } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { type KnownHost, planPlatform } from '../../../src/component/placement/fit-hosts.ts'

const RELEASED = ['xsave', 'avx']
const TODAY = [...RELEASED, 'avx2', 'xsaveopt']
const MACHINE = { architecture: 'x86_64', machineType: 'pc-q35-7.2' } as const
const maker = 'AuthenticAMD'

function guest(accelerator: 'kvm' | 'tcg', cpuFeatures: readonly string[]): GuestPlatform {
  return {
    accelerator,
    hardware: { ...MACHINE, cpuModel: 'Nehalem-v1', cpuMaker: maker, cpuFeatures },
  }
}

/** Returns the features of a guest of the hosts a and b. The reachable ones offer `offered`. */
function featuresOn(
  offered: readonly (readonly string[])[],
  request: { readonly before?: GuestPlatform; readonly enablesAvx: boolean },
): readonly string[] | undefined {
  const hosts = ['a', 'b'] as NodeId[]
  const known = offered.map((features, index) => ({
    ...{ node: hosts[index], cores: 1, vms: 0, rivals: 0 },
    abilities: { ...MACHINE, machineTypes: [MACHINE.machineType], kvm: { maker, features } },
  })) as unknown as KnownHost[]
  const wish = { hosts, backups: 1, memoryMebibytes: 256, lost: new Set<NodeId>() }
  const plan = planPlatform(known, { architecture: 'x86_64', cpus: 1, ...request }, wish)
  return plan?.platform.hardware.cpuFeatures
}

it('a new guest under KVM can use AVX only once no release without it can return', () => {
  expect(featuresOn([TODAY, TODAY], { enablesAvx: true })).toEqual(TODAY)
  expect(featuresOn([TODAY, TODAY], { enablesAvx: false })).not.toContain('xsaveopt')
})

it('a guest of an earlier release gets AVX at a boot, if all its hosts have it', () => {
  const request = { before: guest('kvm', RELEASED), enablesAvx: true }
  expect(featuresOn([TODAY, TODAY], request)).toEqual(TODAY)
  expect(featuresOn([TODAY, RELEASED], request)).toEqual(RELEASED)
  expect(featuresOn([TODAY], request)).toEqual(RELEASED)
  expect(featuresOn([TODAY, TODAY], { ...request, enablesAvx: false })).toEqual(RELEASED)
})

it('a guest keeps its AVX while a daemon does not know the releases of the others', () => {
  const before = guest('kvm', TODAY)
  expect(featuresOn([TODAY, TODAY], { before, enablesAvx: false })).toEqual(TODAY)
})

it('an emulated guest gets AVX at its next boot, since every release can emulate it', () => {
  const request = { before: guest('tcg', RELEASED), enablesAvx: false }
  expect(featuresOn([[], []], request)).toEqual(expect.arrayContaining(TODAY))
})
