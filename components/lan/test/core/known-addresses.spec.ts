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

it('remembers the address of a deleted VM beside many that are held', () => {
  const deleted = { owner: 'deleted', accepted: '10.0.1.1', address: '10.0.1.1' }
  const held = new Map(Array.from({ length: 250 }, (_, at) => [`vm-${at}`, `10.0.0.${at}`]))
  expect(withHeld([deleted], held)).toHaveLength(251)
})
