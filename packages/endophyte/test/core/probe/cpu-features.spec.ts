import { expect, it } from 'vitest'
import { offeredFeatures } from '../../../src/core/probe/cpu-features.ts'
import { acceleratedPlatform, describePlatform } from '../../../src/core/probe/host-abilities.ts'

const intel = offeredFeatures('GenuineIntel', () => true)
const amd = offeredFeatures('AuthenticAMD', () => true)

it('guests get PCID and the other kernel-relevant features on both Intel and AMD', () => {
  const common = ['pcid', 'invpcid', 'smep', 'smap', 'erms', 'rdrand', 'rdtscp', 'avx2']
  for (const features of [intel, amd]) expect(features).toEqual(expect.arrayContaining(common))
})

it('guests get the speculation controls of their own CPU vendor only', () => {
  const ofIntel = ['spec-ctrl', 'stibp', 'ssbd', 'md-clear', 'arch-capabilities', 'rdctl-no']
  const ofAmd = ['ibpb', 'ibrs', 'amd-stibp', 'amd-ssbd', 'virt-ssbd']
  const controls = (features: string[]): string[] =>
    features.filter((name) => [...ofIntel, ...ofAmd].includes(name))
  expect([controls(intel), controls(amd)]).toEqual([ofIntel, ofAmd])
})

it.each([
  ['pcid', 'invpcid'],
  ['spec-ctrl', 'ssbd'],
  ['arch-capabilities', 'mds-no'],
])('a host without %s does not offer %s', (missing, dependent) => {
  expect(offeredFeatures('GenuineIntel', (name) => name !== missing)).not.toContain(dependent)
})

it('all features fit the 64-entry limit of released nodes for offers and definitions', () => {
  expect(Math.max(intel.length, amd.length)).toBeLessThanOrEqual(64)
})

it('a guest gets no feature that any host lacks, such as a host on an older release', () => {
  const maker = 'GenuineIntel'
  const released = { maker, features: ['xsave', 'avx'] }
  const platform = acceleratedPlatform('x86_64', [{ maker, features: intel }, released])
  expect(platform.hardware.cpuFeatures).toEqual(released.features)
})

it('a description of a CPU with many features stays short', () => {
  const platform = acceleratedPlatform('x86_64', [{ maker: 'GenuineIntel', features: intel }])
  expect(describePlatform(platform)).toMatch(/ aes, pclmulqdq and 27 more,$/)
})
