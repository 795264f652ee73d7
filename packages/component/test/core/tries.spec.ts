import { expect, it } from 'vitest'
import { confirmTry, type Health, regressionOf, spendTry } from '../../src/core/tries.ts'

const DISK = { name: 'disk', message: 'hung' }
const before: Health = { failing: [DISK], reached: ['a', 'b'], hasNetwork: true }

it('keeps the good value until a try is confirmed', () => {
  const spent = spendTry({ good: 1 }, 'x')
  expect(spent).toEqual({ good: 1, lastTry: { id: 'x', failure: expect.any(String) as string } })
  expect(confirmTry('x', 2)).toEqual({ good: 2, lastTry: { id: 'x' } })
})

it.each<[Partial<Health>, string | undefined]>([
  [{}, undefined],
  [{ failing: [], reached: ['c', 'b', 'a'] }, undefined],
  [{ reached: [] }, 'it reached no other node'],
  [{ reached: ['a', 'c'] }, 'it did not reach b'],
  [{ reached: ['a'], revoked: ['b'] }, undefined],
  [{ failing: [DISK, { name: 'etcd', message: 'closed' }] }, 'its check etcd failed: closed'],
  [{ hasNetwork: false }, 'it did not reach the shared state'],
])('judges the change %j', (change, regression) => {
  expect(regressionOf({ before, now: { ...before, ...change } })).toBe(regression)
})
