/** The rules of authority between the tiers, as properties over arbitrary records. */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import * as fc from 'fast-check'
import {
  instancesOf,
  mergeRecords as merge,
  SEED_AGE_MS_MAX,
  type TierRecord,
} from '../../src/core/discovery/authority.ts'
import type { Properties } from '../check-properties.ts'
import { A, B, entry, primary, web } from './records.ts'

// The ranges are small, so that equal stamps with different contents are frequent.
const small = fc.nat(2)
const node = fc.constantFrom(A, B)
const health = fc.constantFrom('passing', 'failing', 'unchecked')
const tier = fc.constantFrom('seed', 'latent')
const instance = fc.record({ name: fc.constantFrom('one', 'two'), health }).map(web)
const stamp = { epoch: small, version: small, asOf: small }
const anyEntry = fc
  .tuple(tier, fc.record({ ...stamp, node, services: fc.array(instance, { maxLength: 2 }) }))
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

/** A record that lists the one instance of A, and describes it by its version alone. */
const ofOneInstance = fc
  .tuple(fc.constantFrom('primary', 'seed', 'latent'), small, small)
  .map(([tier, epoch, version]): TierRecord => {
    const one = web({ endpoints: [`:${version}`], health: version === 1 ? 'failing' : 'passing' })
    const located = { node: A, version, addresses: [`/${version}`] }
    return tier === 'primary'
      ? primary({ epoch, version, instances: [{ ...one, node: A, version }], nodes: [located] })
      : entry(tier, { ...located, epoch, services: [one] })
  })

function find(all: readonly TierRecord[]) {
  const presenceOf = (one: NodeId) => (one === A ? 'alive' : 'away')
  return instancesOf('web', all, { now: 0, presenceOf })
}

/** Returns the record whose digits form the highest number. */
function highest(all: readonly TierRecord[], digitsOf: (one: TierRecord) => readonly number[]) {
  const numberOf = (one: TierRecord): number => Number(digitsOf(one).join(''))
  return all.toSorted((one, other) => numberOf(other) - numberOf(one)).slice(0, 1)
}

const rankOf = ({ tier }: TierRecord): number => ['latent', 'seed', 'primary'].indexOf(tier)

/** Returns the newest read of the Primary and the newest entry, as far as there are any. */
function currentOf(all: readonly TierRecord[]): readonly TierRecord[] {
  const reads = all.filter(({ tier }) => tier === 'primary')
  const entries = all.filter(({ tier }) => tier !== 'primary')
  return [
    ...highest(reads, (one) => [one.epoch, one.version]),
    ...highest(entries, (one) => [one.version, one.epoch, rankOf(one)]),
  ]
}

export const PROPERTIES: Properties = {
  'merging is commutative, associative and idempotent': fc.property(
    fc.tuple(records, records, records),
    ([one, two, three]) => {
      assert.deepEqual(merge(one, two), merge(two, one))
      assert.deepEqual(merge(merge(one, two), three), merge(one, merge(two, three)))
      assert.deepEqual(merge(merge(one), one), merge(one))
      assert.deepEqual(find([...one, ...two]), find([...merge(two), ...one, ...one]))
    },
  ),
  'the source is the highest by (epoch, tier), and the description the highest version':
    fc.property(fc.array(ofOneInstance, { minLength: 1, maxLength: 4 }), (all) => {
      const [source] = highest(currentOf(all), (one) => [one.epoch, rankOf(one)])
      const [found] = find(all)
      assert.equal(found?.source, source?.tier)
      // A superseded Primary describes no instance, but it may still know where the node is.
      const believed = currentOf(all).filter((one) => one === source || one.tier !== 'primary')
      const version = Math.max(...believed.map((one) => one.version))
      assert.deepEqual([found?.endpoints, found?.isHealthy], [[`:${version}`], version !== 1])
      const [located] = highest(currentOf(all), (one) => [one.version])
      assert.deepEqual(found?.addresses, [`/${located?.version}`])
    }),
  'entries change neither the instances nor the details of a Primary of the newest epoch':
    fc.property(fc.tuple(anyPrimary, fc.array(anyEntry)), ([read, entries]) => {
      const rights = (all: readonly TierRecord[]) =>
        new Set(find(all).map(({ node, name, details }) => JSON.stringify([node, name, details])))
      const newest = { ...read, epoch: 2 }
      assert.deepEqual(rights([newest, ...entries]), rights([newest]))
    }),
  'an instance appears once, has details only from the Primary, and is not healthy while away':
    fc.property(records, (all) => {
      const found = find(all)
      assert.equal(new Set(found.map(({ node, name }) => node + name)).size, found.length)
      for (const { node, isHealthy, source, details } of found) {
        assert.ok(!isHealthy || node !== B)
        assert.equal(details !== undefined, source === 'primary')
      }
      const healths = found.map(({ isHealthy }) => isHealthy)
      assert.deepEqual(healths, healths.toSorted().toReversed())
    }),
  'without gossip, a seed file keeps an instance healthy for two days': fc.property(
    fc.nat(2 * SEED_AGE_MS_MAX),
    (now) => {
      const [found] = instancesOf('web', [entry('seed')], { now, presenceOf: () => 'unknown' })
      assert.equal(found?.isHealthy, now <= 2 * 86_400_000)
    },
  ),
}
