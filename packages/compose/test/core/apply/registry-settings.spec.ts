import { expect, it } from 'vitest'
import { mergeRegistries, registryChanges } from '../../../src/core/apply/registry-settings.ts'

const registry = 'home.test'

it('keeps what a deploy leaves out, and drops an entry that allows nothing', () => {
  const kept = [{ registry, isPlainHttp: true }]
  const certificates = { 'ca.crt': 'ca' }
  expect(mergeRegistries(kept)).toEqual(kept)
  expect(mergeRegistries(kept, [{ registry, certificates }])).toEqual([
    { ...kept[0], certificates },
  ])
  expect(mergeRegistries(kept, [{ registry, isPlainHttp: false }])).toEqual([])
})

it('reports no change for certificates, or for a setting that is repeated', () => {
  const kept = [{ registry, isPlainHttp: true }]
  expect(registryChanges(kept, kept)).toEqual([])
  expect(registryChanges([], [{ registry, isPlainHttp: false }])).toEqual([])
  expect(registryChanges(kept, [{ registry, certificates: { 'ca.crt': 'ca' } }])).toEqual([])
})
