import { expect, it } from 'vitest'
import { grantsOf, type Key, validKeys } from '../../src/core/accounts.ts'

const key: Key = {
  name: 'ann/ci',
  kind: 'api',
  hash: '',
  person: 'ann',
  grants: ['shop=read'],
  expiresAtMs: 10,
}

it('a key is valid until it expires', () => {
  expect([9, 10].map((now) => validKeys({ people: [], keys: [key] }, now))).toEqual([[key], []])
})

it('a key keeps its lower role, and has none without its person', () => {
  const people = [{ name: 'ann', grants: ['shop=admin', 'lab=admin'] }]
  expect([...grantsOf({ people, keys: [] }, key)]).toEqual([['shop', 'read']])
  expect([...grantsOf({ people: [], keys: [] }, key)]).toEqual([])
})
