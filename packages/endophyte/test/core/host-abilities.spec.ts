import { describe, expect, it } from 'vitest'
import {
  describePlatform,
  type GuestPlatform,
  type HostAbilities,
  platformsOn,
  readProcessor,
  whyUnfit,
} from '../../src/core/host-abilities.ts'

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

describe('a new guest finds', () => {
  it('the machine of the oldest QEMU, so that all others can go on with it', () => {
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

  it('a processor that all hosts of one maker have, of the maker with most of them', () => {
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

describe('a host cannot go on with a guest', () => {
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

  it('but one that is emulated, whatever processor it has itself', () => {
    const emulated = first([OLD])
    for (const host of [OLD, NEW, INTEL, OLD_INTEL, AMD]) {
      expect(whyUnfit(host, emulated)).toBeUndefined()
    }
  })
})

it('what machine could go on with it is told in words', () => {
  expect(describePlatform(first([ARM]))).toBe('an ARM machine')
  expect(describePlatform(first([INTEL]))).toBe(
    'an x86 machine with KVM on a processor of Intel that has avx, avx2,',
  )
})

describe('a processor', () => {
  const v2 = ['cx16', 'lahf-lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3']
  const host = { vendor: 'AuthenticAMD', ...Object.fromEntries(v2.map((name) => [name, true])) }

  it('has what its QEMU says, of what guests are given', () => {
    const read = readProcessor({ ...host, avx: true, avx2: false, svm: true })
    expect(read).toEqual({ maker: 'AuthenticAMD', features: ['avx'] })
  })

  it('is not shown to guests where it lacks what all have', () => {
    expect(() => readProcessor({ ...host, popcnt: false })).toThrow('lacks popcnt')
    expect(() => readProcessor({ ...host, vendor: undefined })).toThrow('lacks a vendor')
  })
})
