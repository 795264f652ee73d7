import { expect, it } from 'vitest'
import { KNOWN_ADDRESSES_MAX, withHeld } from '../../src/core/known-addresses.ts'

it.each([KNOWN_ADDRESSES_MAX - 1, KNOWN_ADDRESSES_MAX])('adds to a list of %i', (length) => {
  const known = Array.from({ length }, (_, at) => ({ owner: `${at}`, accepted: 'a', address: 'a' }))
  const held = new Map([
    ['0', undefined],
    ['new', 'b'],
  ])
  const owners = withHeld(known, held).map(({ owner }) => owner)
  expect(owners).toHaveLength(KNOWN_ADDRESSES_MAX)
  expect([owners[0], owners.at(-1)]).toEqual(['0', 'new'])
})
