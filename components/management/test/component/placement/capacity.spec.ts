import type { Forecast, Shortfall } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { assessCapacity, describeCapacity } from '../../../src/component/placement/capacity.ts'

const ids = (nodes: string): NodeId[] => [...nodes] as NodeId[]

/** Returns a forecast with one shortfall, which appears when all of these nodes are gone. */
const needing = (nodes: string, severity: Shortfall['severity']): Forecast => ({
  without: (gone) =>
    ids(nodes).every((node) => gone.has(node)) ? [{ severity, message: `it is ${severity}` }] : [],
})
const zoned = (zones: Record<string, string>): Forecast => ({
  zones: new Map(Object.entries(zones) as [NodeId, string][]),
  without: () => [],
})
const told = (forecasts: Forecast[], absent = ''): string[] =>
  describeCapacity(assessCapacity(ids('abc'), forecasts, ids(absent)))

it('says which machines may fail', () => {
  expect(told([needing('ab', 'stopped')])).toEqual([
    'Any one machine may fail, and the others can carry all its work.',
  ])
  expect(told([needing('b', 'weakened')])).toEqual([
    'Any one machine may fail, but some protection is then missing.',
    'Without b, it is weakened.',
  ])
  expect(told([needing('b', 'weakened'), needing('b', 'stopped')])).toEqual([
    'Any one machine may fail, except b.',
    'Without b, it is stopped.',
    'Without b, it is weakened.',
  ])
})

it('does not speak of replacements that cannot be made', () => {
  expect(told([needing('a', 'weakened'), needing('a', 'blocked')]).slice(1)).toEqual([
    'Without a, it is blocked.',
  ])
})

it('counts absent machines as lost in every case', () => {
  expect(told([needing('d', 'stopped')], 'd')[0]).toBe('No machine may fail.')
})

it('takes away each zone, unless it has all machines', () => {
  const pair = needing('ab', 'stopped')
  expect(told([pair, zoned({ a: 'north', b: 'north', c: 'south' })]).slice(1)).toEqual([
    'Any one zone may fail, except the zone north.',
    'Without the zone north, it is stopped.',
  ])
  expect(told([pair, zoned({ a: 'north', b: 'north', c: 'north' })])).toHaveLength(1)
})

it('says which sites may fail', () => {
  const siteOf = new Map(Object.entries({ a: 'home', b: 'home', c: 'cloud' }))
  const scenarios = assessCapacity(ids('abc'), [needing('ab', 'stopped')], [], siteOf)
  expect(describeCapacity(scenarios).slice(1)).toEqual([
    'Any one site may fail, except the site home.',
    'Without the site home, it is stopped.',
  ])
})
