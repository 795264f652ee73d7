import { expect, it } from 'vitest'
import { describeSiteDelay, type Sites, trustDomainOf } from '../../src/core/sites.ts'

const SITES: Sites = {
  byNode: new Map(Object.entries({ a: 'x', b: 'x', c: 'y', d: 'z' })),
  distances: [
    { sites: ['x', 'y'], roundTripMs: 20 },
    { sites: ['x', 'z'], roundTripMs: 120 },
  ],
  isLossSurvived: false,
}

it.each([
  ['ab', undefined],
  ['ca', 'it waits at least 20 ms longer, the round trip from the site y to x'],
  ['acd', 'it waits at least 120 ms longer, the round trip from the site x to z'],
  ['cad', 'it waits for a round trip from the site y to z, not measured yet'],
])('states the delay of copies on %s', (nodes, expected) => {
  expect(describeSiteDelay(SITES, [...nodes], 'it')).toBe(expected)
})

it('a node is its own trust domain unless a label names one', () => {
  expect(trustDomainOf('12A', ['ssd', 'trust-rented'])).toBe('rented')
  expect(trustDomainOf('12A', ['ssd'])).toBe('12A')
})
