import type { HostAbilities } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  abilitiesIn,
  detailsOf,
  READS_DEFINITIONS,
} from '../../../src/component/offer/abilities.ts'
import {
  judgeHosts,
  type KnownHost,
  planPlatform,
  sharedPlatform,
} from '../../../src/component/placement/fit-hosts.ts'
import { someVm } from '../../some-vm.ts'

const X86: HostAbilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }
const ARM: HostAbilities = { architecture: 'aarch64', machineTypes: ['virt-7.2'] }
const withKvm = (maker: string): HostAbilities => ({ ...X86, kvm: { maker, features: ['avx'] } })
const [INTEL, AMD] = [withKvm('GenuineIntel'), withKvm('AuthenticAMD')]

function host(node: string, abilities?: HostAbilities, rest: Partial<KnownHost> = {}): KnownHost {
  const known = { node: node as NodeId, vms: 0, rivals: 0, isGateway: false, cores: 4, ...rest }
  return abilities ? { ...known, abilities } : known
}

const wishes = { architecture: 'x86_64', cpus: 1 } as const
const request = { hosts: [], backups: 1, memoryMebibytes: 256, lost: new Set<NodeId>() }

describe('a VM that reboots', () => {
  /** Plans a new boot of a VM that was created when `a` was the only machine. */
  const plan = (first: HostAbilities, hosts: readonly KnownHost[]) => {
    const made = planPlatform([host('a', first)], wishes, request)
    if (made === undefined) throw new Error('there is a host')
    const again = { ...request, hosts: made.hosts }
    const found = planPlatform(hosts, { ...wishes, before: made.platform }, again)
    return [found?.platform.accelerator, found?.hosts.join('')]
  }

  it('keeps its platform, unless another one protects it better', () => {
    expect(plan(X86, [host('a', INTEL), host('b', INTEL)])).toEqual(['tcg', 'ab'])
  })

  it('keeps its CPU features when its hosts have gained more', () => {
    const before = planPlatform([host('a', INTEL)], wishes, request)?.platform
    const updated = { ...X86, kvm: { maker: 'GenuineIntel', features: ['avx', 'pcid'] } }
    const again = planPlatform(
      [host('a', updated)],
      { ...wishes, ...(before && { before }) },
      request,
    )
    expect(again?.platform.hardware.cpuFeatures).toEqual(['avx'])
  })

  it('switches to a platform that a newly added machine also supports', () => {
    const older = { ...X86, kvm: { maker: 'GenuineIntel', features: [] } }
    expect(plan(INTEL, [host('a', INTEL), host('b', older)])).toEqual(['kvm', 'ab'])
    expect(plan(INTEL, [host('a', INTEL), host('b', AMD)])).toEqual(['tcg', 'ab'])
  })

  it("stays with its disk when the host's hardware has changed", () => {
    expect(plan(INTEL, [host('a', AMD)])).toEqual(['kvm', 'a'])
    expect(plan(INTEL, [host('a', X86), host('b', INTEL), host('c', INTEL)])).toEqual(['tcg', 'ab'])
  })
})

describe('a new VM', () => {
  it('uses KVM if enough hosts are compatible, and emulation otherwise', () => {
    const plan = (hosts: readonly KnownHost[], standbyCount = 1) => {
      const found = planPlatform(hosts, wishes, { ...request, backups: standbyCount })
      return [found?.platform.accelerator, found?.hosts.join('')]
    }
    expect(plan([host('a', AMD), host('b', INTEL), host('c', INTEL)])).toEqual(['kvm', 'bc'])
    expect(plan([host('a', AMD), host('b', INTEL)])).toEqual(['tcg', 'ab'])
    expect(plan([host('a', AMD), host('b', INTEL)], 0)).toEqual(['kvm', 'a'])
    expect(plan([host('a', X86), host('b', INTEL)])).toEqual(['tcg', 'ab'])
    expect(plan([host('b', INTEL)])).toEqual(['kvm', 'b'])
  })

  it('uses the requested accelerator, even if fewer hosts support it', () => {
    const hosts = [host('a', AMD), host('b', X86)]
    const plan = (accelerator: 'kvm' | 'tcg') =>
      planPlatform(hosts, { ...wishes, accelerator }, request)
    expect(plan('kvm')).toMatchObject({ platform: { accelerator: 'kvm' }, hosts: ['a'] })
    expect(plan('tcg')?.hosts).toEqual(['a', 'b'])
    expect(planPlatform([host('b', X86)], { ...wishes, accelerator: 'kvm' }, request)).toBe(
      undefined,
    )
  })

  it('is not placed on incompatible machines, and each has a reason', () => {
    const hosts = [host('a', X86), host('b', ARM), host('c'), host('d', X86, { cores: 1 })]
    const plan = planPlatform(hosts, { ...wishes, cpus: 2 }, request)
    expect(plan?.hosts).toEqual(['a'])
    const reasons = plan?.candidates.map(({ unfit }) => unfit)
    expect(reasons).toEqual([
      undefined,
      expect.stringContaining('ARM machine'),
      expect.stringContaining('update it'),
      'it has 1 processors, and the VM 2',
    ])
  })
})

describe('a version 1 VM', () => {
  const old = { version: 1, accelerator: 'kvm', cpus: 1 } as const

  it('fits hosts that match its active host, and hosts of unknown capabilities', () => {
    const hosts = [host('a', INTEL), host('b', AMD), host('c', ARM), host('d'), host('e', INTEL)]
    const fit = judgeHosts(hosts, old, 'a' as NodeId).filter(({ unfit }) => unfit === undefined)
    expect(fit.map(({ node }) => node)).toEqual(['a', 'd', 'e'])
  })

  it('can get a hardware description if all its hosts support it', () => {
    const vm = someVm({ accelerator: 'tcg' })
    const platform = sharedPlatform([host('a', X86), host('b', INTEL)], vm)
    expect(platform).toMatchObject({ accelerator: 'tcg', hardware: { architecture: 'x86_64' } })
    expect(sharedPlatform([host('a', X86), host('b')], vm)).toBeUndefined()
    expect(sharedPlatform([host('a', X86), host('b', ARM)], vm)).toBeUndefined()
    expect(sharedPlatform([host('a', X86)], vm)).toBeUndefined()
    const byKvm = someVm({ accelerator: 'kvm' })
    expect(sharedPlatform([host('a', AMD), host('b', INTEL)], byKvm)).toBeUndefined()
  })
})

it('host capabilities round-trip as text, and incomplete details yield none', () => {
  for (const abilities of [X86, ARM, INTEL])
    expect(abilitiesIn(detailsOf(abilities))).toEqual(abilities)
  const { definitions: _, ...unread } = detailsOf(X86)
  for (const details of [undefined, READS_DEFINITIONS, unread]) {
    expect(abilitiesIn(details)).toBeUndefined()
  }
})
