import type { HostAbilities } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { abilitiesIn, detailsOf } from '../../../src/component/offer/abilities.ts'
import { hostWarnings } from '../../../src/component/placement/host-warnings.ts'

const X86: HostAbilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] }
const INTEL = { ...X86, kvm: { maker: 'GenuineIntel', features: [] } }
const AMD = { ...X86, kvm: { maker: 'AuthenticAMD', features: [] } }
const CLOSED = { ...X86, emulation: { reason: 'it is closed', fix: 'open it' } }

function warningsOn(
  hosts: Record<string, HostAbilities>,
  vm: Partial<Parameters<typeof hostWarnings>[0]> = {},
): readonly string[] | undefined {
  const known = Object.entries(hosts).map(([node, abilities]) => {
    return { node: node as NodeId, abilities, cores: 2, vms: 0, rivals: 0, isGateway: false }
  })
  const placed = {
    accelerator: 'tcg' as const,
    cpus: 1,
    backups: 1,
    memoryMebibytes: 256,
    hosts: known.map(({ node }) => node),
  }
  return hostWarnings({ ...placed, ...vm }, known).warnings
}

it('a fallback to emulation names the hosts without KVM, with reason and remedy', () => {
  expect(warningsOn({ a: CLOSED, b: INTEL, c: CLOSED, released: X86 })).toEqual([
    'the guest is emulated, which is much slower. On a, c: it is closed. To do: open it',
    'the guest is emulated, which is much slower. On released: no KVM. ' +
      'To do: see what doctor says there',
  ])
})

it('hosts that all have KVM but are incompatible are named too', () => {
  expect(warningsOn({ a: INTEL, b: AMD })).toEqual([
    expect.stringMatching(/With KVM b could not take it over: its CPU is from AMD.* To do: /),
  ])
})

it('there is no warning for KVM, or for emulation that was requested', () => {
  expect(warningsOn({ a: INTEL }, { accelerator: 'kvm' })).toBeUndefined()
  expect(warningsOn({ a: CLOSED }, { keepsAccelerator: true })).toBeUndefined()
})

it("a long reason is truncated to the registry's limit", () => {
  const details = detailsOf({ ...X86, emulation: { reason: 'x'.repeat(513), fix: 'open it' } })
  expect(abilitiesIn(details)?.emulation?.reason).toHaveLength(512)
})

const hashing = (hashMsPerGibibyte: number): HostAbilities => ({
  ...INTEL,
  tracking: { tier: 'hash', hashMsPerGibibyte },
})

it("hosts that use hashing are named, with this guest's pause on the slowest one", () => {
  const hosts = { a: { ...INTEL, tracking: { tier: 'log' } }, b: hashing(80), c: hashing(200) }
  const vm = { accelerator: 'kvm', memoryMebibytes: 2_048 } as const
  expect(warningsOn(hosts, vm)).toEqual([
    expect.stringMatching(/ up to 400 ms.* On b, c .* all 2048 MiB.* --survive disk$/),
  ])
  expect(warningsOn(hosts, { ...vm, hosts: ['a' as NodeId] })).toBeUndefined()
  expect(warningsOn(hosts, { ...vm, survive: 'disk' })).toBeUndefined()
  expect(warningsOn(hosts, { ...vm, backups: 0 })).toBeUndefined()
})

it('the tier and its cost reach other nodes, in whole milliseconds', () => {
  expect(abilitiesIn(detailsOf(hashing(80.2)))).toEqual(hashing(81))
})
