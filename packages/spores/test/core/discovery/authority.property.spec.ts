import type { NodeId } from '@mycelium/interface'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  instancesOf,
  mergeRecords as merge,
  type TierRecord,
} from '../../../src/core/discovery/authority.ts'
import { A, B, entry, primary, web } from './authority-kit.ts'

// The ranges are small, so that equal stamps with different contents are frequent.
const small = fc.nat(2)
const node = fc.constantFrom(A, B)
const instance = fc
  .record({
    name: fc.constantFrom('one', 'two'),
    health: fc.constantFrom('passing', 'failing', 'unchecked'),
  })
  .map(web)
const stamp = { epoch: small, version: small, asOf: small }
const anyEntry = fc
  .tuple(
    fc.constantFrom('seed', 'latent'),
    fc.record({ ...stamp, node, services: fc.array(instance, { maxLength: 2 }) }),
  )
  .map(([tier, more]) => entry(tier, { ...more, addresses: [`/${more.version}`] }))
const listed = fc
  .tuple(instance, node, small)
  .map(([one, node, version]) => ({ ...one, node, version, details: { of: ['primary'] } }))
const anyPrimary = fc
  .record({
    ...stamp,
    instances: fc.uniqueArray(listed, { maxLength: 3, selector: (one) => one.node + one.name }),
  })
  .map((more) => primary({ ...more, nodes: [] }))
const records = fc.array(fc.oneof(anyEntry, anyEntry, anyPrimary), { maxLength: 5 })

function find(all: readonly TierRecord[]) {
  const presenceOf = (one: NodeId) => (one === A ? 'alive' : 'away')
  return instancesOf('web', all, { now: 0, presenceOf })
}

it('merging is commutative, associative and idempotent', () => {
  fc.assert(
    fc.property(records, records, records, (one, two, three) => {
      expect(merge(one, two)).toEqual(merge(two, one))
      expect(merge(merge(one, two), three)).toEqual(merge(one, merge(two, three)))
      expect(merge(merge(one), one)).toEqual(merge(one))
      expect(find([...one, ...two])).toEqual(find([...merge(two), ...one, ...one]))
    }),
    { numRuns: 300 },
  )
})

it('entries change neither the instances nor the details of a Primary of the newest epoch', () => {
  const rights = (all: readonly TierRecord[]) =>
    new Set(find(all).map(({ node, name, details }) => JSON.stringify([node, name, details])))
  fc.assert(
    fc.property(anyPrimary, fc.array(anyEntry), (read, entries) => {
      const newest = { ...read, epoch: 2 }
      expect(rights([newest, ...entries])).toEqual(rights([newest]))
    }),
  )
})

it('an instance appears once, with the newest addresses, and is not healthy while away', () => {
  fc.assert(
    fc.property(records, (all) => {
      const found = find(all)
      expect(new Set(found.map(({ node, name }) => node + name)).size).toBe(found.length)
      for (const { node, addresses, isHealthy, source, details } of found) {
        const versions = all.flatMap((one) =>
          one.tier !== 'primary' && one.node === node ? one.version : [],
        )
        expect(addresses).toEqual(versions.length > 0 ? [`/${Math.max(...versions)}`] : [])
        expect(isHealthy && node === B).toBe(false)
        expect(details !== undefined).toBe(source === 'primary')
      }
    }),
  )
})
