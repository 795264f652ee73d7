import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import {
  orderToMeasure,
  placeCopies,
  type PlacementWish,
  type StorageCandidate,
  type StorageTrust,
} from '../../../src/core/placement/placement.ts'
import { StoragePlacementError } from '../../../src/errors.ts'

const GIB = 2 ** 30
const candidate = (
  node: string,
  zone: string,
  gib: number,
  more: Partial<StorageCandidate> = {},
): StorageCandidate => ({
  node: node as NodeId,
  nodeClass: 'sclerotium',
  zone,
  freeBytes: gib * GIB,
  load: 0,
  ...more,
})
const candidates = [
  candidate('a', 'north', 90, { load: 0.5 }),
  candidate('b', 'north', 60),
  candidate('c', 'south', 10, { nodeClass: 'hypha' }),
  candidate('d', 'south', 10, { nodeClass: 'rhizomorph' }),
  candidate('e', 'west', 0),
  candidate('f', 'east', 99),
]
const trust: StorageTrust = {
  scoreOf: (node) => (node === 'f' ? 0.1 : 0.9),
  domainOf: (node) => (node === 'a' ? 'b' : node),
}
const place = (wish: Partial<PlacementWish>, among = candidates): string =>
  placeCopies({ sizeBytes: GIB, ...wish }, among, trust).join('')

test('rules exclude nodes from new replicas, and order the nodes of a zone', () => {
  const judged = (node: string, verdict: Partial<StorageCandidate>) =>
    candidates.map((one) => (one.node === node ? { ...one, ...verdict } : one))
  const unmet = judged('b', { unmet: 'it lacks a label' })
  expect(place({}, unmet)).toBe('acd')
  expect(place({ prefer: ['b' as NodeId] }, unmet)).toBe('acd')
  expect(place({ keep: ['b' as NodeId] }, unmet)).toBe('bcd')
  expect(place({ copies: 1 }, judged('d', { preference: 1 }))).toBe('d')
  expect(place({ copies: 2 }, judged('c', { preference: -17 }))).toBe('bd')
})

test.each<[Partial<PlacementWish>, string]>([
  [{}, 'bcd'],
  [{ dataClass: 'public' }, 'fbc'],
  [{ dataClass: 'sensitive' }, 'bd'],
  [{ dataClass: 'critical' }, 'b'],
  [{ keep: ['e', 'f', 'gone'] as NodeId[], copies: 2 }, 'eb'],
])('%j is placed on %s, in any order', (wish, nodes) => {
  expect([place(wish), place(wish, candidates.toReversed())]).toEqual([nodes, nodes])
})

test.each<[Partial<PlacementWish>, string]>([
  [{}, 'acefbd'],
  [{ prefer: ['d' as NodeId] }, 'daefbc'],
  [{ dataClass: 'critical' }, 'aefbcd'],
])('%j asks for free space in the order %s', (wish, nodes) => {
  const ordered = orderToMeasure(wish, candidates, { below: () => 0 })
  expect(ordered.map(({ node }) => node).join('')).toBe(nodes)
})

test('an explicit replica count that is invalid or cannot be met is rejected', () => {
  expect(() => place({ copies: 5 })).toThrow(StoragePlacementError)
  expect(() => place({}, [])).toThrow(StoragePlacementError)
  for (const copies of [0, 1.5, 6]) expect(() => place({ copies })).toThrow(RangeError)
})

test('replicas avoid sharing a trust domain, and secret data never shares one', () => {
  const alike = [candidate('a', '', 90), candidate('b', '', 60), candidate('c', '', 10)]
  expect(place({ copies: 2 }, alike)).toBe('ac')
  expect(place({ copies: 3 }, alike)).toBe('acb')
  expect(place({ dataClass: 'sensitive' }, alike)).toBe('ac')
})

test('replicas stay in a site that has room for them, or spread on request', () => {
  const sited = [
    candidate('p', '', 90, { site: 'far' }),
    candidate('q', '', 60, { site: 'home' }),
    candidate('r', '', 50, { site: 'home' }),
    candidate('s', '', 10, { site: 'office' }),
  ]
  const zoned = sited.map((one) => (one.node === 'p' ? { ...one, zone: 'north' } : one))
  expect(place({ copies: 2 }, sited)).toBe('qr')
  expect(place({ copies: 3 }, sited)).toBe('qrp')
  expect(place({ copies: 3, sites: 'spread' }, sited)).toBe('pqs')
  expect(place({ copies: 2, sites: 'spread', keep: ['r' as NodeId] }, sited)).toBe('rp')
  expect(place({ copies: 2 }, zoned)).toBe('qp')
  expect(place({ copies: 2, sites: 'one' }, zoned)).toBe('qr')
  expect(() => place({ sites: 'two' as 'one' })).toThrow(RangeError)
})
