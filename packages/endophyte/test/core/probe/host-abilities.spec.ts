import { describe, expect, it } from 'vitest'
import {
  acceleratedPlatform,
  describePlatform,
  emulatedPlatform,
  type GuestPlatform,
  type HostAbilities,
  platformsOn,
  readProcessor,
  whyUnfit,
  withOwnCpu,
} from '../../../src/core/probe/host-abilities.ts'

const OLD: HostAbilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }
const NEW: HostAbilities = { ...OLD, machineTypes: ['pc-q35-7.2', 'pc-q35-10.0'] }
const ARM: HostAbilities = { architecture: 'aarch64', machineTypes: ['virt-7.2', 'virt-10.0'] }
const INTEL: HostAbilities = { ...NEW, kvm: { maker: 'GenuineIntel', features: ['avx', 'avx2'] } }
const OLD_INTEL: HostAbilities = { ...OLD, kvm: { maker: 'GenuineIntel', features: ['avx'] } }
const AMD: HostAbilities = { ...NEW, kvm: { maker: 'AuthenticAMD', features: ['avx', 'avx2'] } }

function first(hosts: readonly HostAbilities[], architecture = hosts[0]?.architecture) {
  const [platform] = platformsOn(architecture ?? 'x86_64', hosts)
  return platform as GuestPlatform
}

describe('a new guest gets', () => {
  it('the machine type of the oldest QEMU, so that every host can resume it', () => {
    for (const hosts of [[OLD], [NEW], [OLD, NEW]]) {
      const platform = first(hosts)
      expect(platform).toMatchObject({
        accelerator: 'tcg',
        hardware: { machineType: 'pc-q35-7.2' },
      })
      for (const host of [OLD, NEW]) expect(whyUnfit(host, platform)).toBeUndefined()
    }
    expect(first([ARM]).hardware.machineType).toBe('virt-7.2')
  })

  it('the CPU features common to all hosts of the vendor with the most hosts', () => {
    const [fastest, second, last] = platformsOn('x86_64', [AMD, INTEL, OLD_INTEL, ARM])
    expect(fastest).toMatchObject({
      accelerator: 'kvm',
      hardware: { cpuModel: 'Nehalem-v1', cpuMaker: 'GenuineIntel', cpuFeatures: ['avx'] },
    })
    expect(second?.hardware).toMatchObject({
      cpuMaker: 'AuthenticAMD',
      cpuFeatures: ['avx', 'avx2'],
    })
    expect(last?.accelerator).toBe('tcg')
  })
})

describe('a host cannot resume a guest', () => {
  const newest = { ...first([NEW]).hardware, machineType: 'pc-q35-10.0' }
  it.each([
    [
      'of another architecture',
      ARM,
      first([OLD]),
      'it is an ARM machine, and the VM runs on an x86',
    ],
    [
      'of a machine its QEMU lacks',
      OLD,
      { accelerator: 'tcg', hardware: newest },
      /no pc-q35-10.0/,
    ],
    ['by KVM where it has none', NEW, first([INTEL]), 'it has no KVM'],
    [
      'on a processor of another maker',
      AMD,
      first([INTEL]),
      "is from AMD, but the VM's is from Intel",
    ],
    ['on a processor with more', OLD_INTEL, first([INTEL]), 'its processor lacks avx2'],
  ] as const)('%s', (_, host, platform, why) => {
    expect(whyUnfit(host, platform)).toMatch(why)
  })

  it('unless the guest is emulated, in which case the host CPU does not matter', () => {
    const emulated = first([OLD])
    for (const host of [OLD, NEW, INTEL, OLD_INTEL, AMD]) {
      expect(whyUnfit(host, emulated)).toBeUndefined()
    }
  })
})

it('describes in words which machine could resume a guest', () => {
  expect(describePlatform(first([ARM]))).toBe('an ARM machine')
  expect(describePlatform(first([INTEL]))).toBe(
    'an x86 machine with KVM on a processor of Intel that has avx, avx2,',
  )
})

describe('a host CPU', () => {
  const v2 = ['cx16', 'lahf-lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3']
  const host = { vendor: 'AuthenticAMD', ...Object.fromEntries(v2.map((name) => [name, true])) }

  it('has the features that QEMU reports, limited to those offered to guests', () => {
    const read = readProcessor({ ...host, avx: true, avx2: false, svm: true })
    expect(read).toEqual({ maker: 'AuthenticAMD', features: ['avx'] })
  })

  it('is rejected if it lacks a baseline feature or a vendor', () => {
    expect(() => readProcessor({ ...host, popcnt: false })).toThrow('lacks popcnt')
    expect(() => readProcessor({ ...host, vendor: undefined })).toThrow('lacks a vendor')
  })
})

it("a guest that never continues elsewhere gets its host's own vendor, features and GIC", () => {
  const own = { maker: 'AuthenticAMD', features: ['ibpb'] }
  const named = acceleratedPlatform('x86_64', [{ maker: 'GenuineIntel', features: ['md-clear'] }])
  expect(withOwnCpu(named, own, 1)).toEqual(acceleratedPlatform('x86_64', [own]))
  expect(withOwnCpu(emulatedPlatform('x86_64'), own, 1)).toEqual(emulatedPlatform('x86_64'))
  const board = { maker: 'a72', features: [], arm: { gicVersions: [2 as const], coreKinds: [] } }
  const { accelerator, hardware } = acceleratedPlatform('aarch64', [board])
  const gicOf = (more: { gicVersion?: 3 }): number | undefined =>
    withOwnCpu({ accelerator, hardware: { ...hardware, ...more } }, board, 1).hardware.gicVersion
  expect([gicOf({ gicVersion: 3 }), gicOf({})]).toEqual([2, undefined])
})
