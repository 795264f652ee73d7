import { expect, it } from 'vitest'
import {
  forecastVolumes,
  planReplicaMoves,
  type SurveyedVolume,
} from '../../../src/core/placement/what-if.ts'
import { ids, type Nodes, SIZE, TRUST, volumeOn } from './what-if-kit.ts'

const THREE = { a: {}, b: {}, c: {} }
const UNMET = { unmet: 'it lacks a label' }

const withoutA = (...volumes: SurveyedVolume[]) =>
  forecastVolumes(volumes, new Set(ids('a')), TRUST).map(({ volume: _, ...rest }) => rest)

it('replacements compete for the space that their data takes', () => {
  const nodes = { ...THREE, c: { freeBytes: 2 * SIZE - 1 } }
  const full = volumeOn('ab', nodes)
  expect(withoutA(full, volumeOn('bc', nodes))).toEqual([])
  expect(withoutA(full, full)).toEqual([{ replicas: 1, missingBytes: 1 }])
  expect(withoutA({ ...full, writtenBytes: SIZE / 2 }, full)).toEqual([])
})

it('a volume needs a remaining replica in sync, and an eligible node for another', () => {
  expect(withoutA(volumeOn('aB', THREE))).toEqual([{ replicas: 0 }])
  expect(withoutA(volumeOn('ab', { ...THREE, b: { presence: 'away' } }))).toEqual([{ replicas: 0 }])
  for (const c of [UNMET, { takesCopies: false }, { presence: 'away' as const }])
    expect(withoutA(volumeOn('ab', { ...THREE, c }))).toEqual([{ replicas: 1 }])
})

const NORTH = { zone: 'north' }

it.each<[string, string, Nodes, Parameters<typeof volumeOn>[2], string]>([
  ['space and load', 'ab', { a: { freeBytes: 0, load: 0.9 } }, {}, ''],
  ['require', 'ab', { b: UNMET }, { on: 'b' }, 'b>c require'],
  ['no other node', 'ab', { b: UNMET, c: { freeBytes: SIZE - 1 } }, {}, 'b stays'],
  ['a stale replica', 'Ab', { b: UNMET }, {}, 'b stays'],
  ['another change', 'ab', { b: UNMET }, { isChanging: true }, 'b stays'],
  ['avoid', 'ab', { a: { preference: -17 } }, {}, 'a>c preference'],
  ['avoid and --on', 'ab', { a: { preference: -17 } }, { on: 'a' }, ''],
  ['an owner', 'ab', { a: { preference: -17 } }, { on: 'a', isOwned: true }, 'a>c preference'],
  ['an unproven node', 'ab', { c: { preference: 1, isUnproven: true } }, {}, ''],
  ['another zone', 'ab', { c: NORTH }, {}, 'a>c zones'],
  ['avoid and a zone', 'ab', { a: { ...NORTH, preference: -17 } }, {}, ''],
  ['require and a zone', 'ab', { a: { ...NORTH, ...UNMET } }, {}, 'a>c require, loses a zone'],
])('plans moves with %s', (_, holders, nodes, more, expected) => {
  const { moves, stuck } = planReplicaMoves(
    [volumeOn(holders, { ...THREE, ...nodes }, more)],
    TRUST,
  )
  const told = moves.map(
    ({ from, to, reason, losesZone }) =>
      `${from}>${to} ${reason}${losesZone ? ', loses a zone' : ''}`,
  )
  expect([...told, ...stuck.map(({ node }) => `${node} stays`)].join()).toBe(expected)
})

it.each([
  ['ab', 'spread', 'a>c sites'],
  ['ac', 'spread', ''],
  ['ac', 'one', 'c>b sites'],
  ['ac', undefined, ''],
  ['ab', undefined, ''],
] as const)('replicas on %s with the sites %s move: %s', (holders, sites, expected) => {
  const volume = volumeOn(holders, { a: { site: 'x' }, b: { site: 'x' }, c: { site: 'y' } })
  const { moves } = planReplicaMoves([{ ...volume, wish: { ...volume.wish, sites } }], TRUST)
  expect(moves.map(({ from, to, reason }) => `${from}>${to} ${reason}`).join()).toBe(expected)
})

it('a replica leaves a trust domain that it shares', () => {
  const trust = { ...TRUST, domainOf: (node: string) => (node === 'c' ? node : 'rented') }
  const { moves } = planReplicaMoves([volumeOn('ab', THREE)], trust)
  expect(moves).toMatchObject([{ from: 'a', to: 'c', reason: 'domains' }])
})
