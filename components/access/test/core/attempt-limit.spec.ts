import { expect, it } from 'vitest'
import { AttemptLimit, BUCKETS_MAX } from '../../src/core/attempt-limit.ts'

const RATE = { burst: 2, intervalMs: 100 }

it('allows a burst, and then one failure for each interval', () => {
  const limit = new AttemptLimit(RATE)
  const allowed = [0, 1, 2, 99, 100, 101, 900, 901, 902].filter((now) => {
    if (limit.waitMs('a', now) > 0) return false
    limit.charge('a', now)
    return true
  })
  expect(allowed).toEqual([0, 1, 100, 900, 901])
  expect([limit.waitMs('a', 910), limit.waitMs('b', 910)]).toEqual([90, 0])
  limit.refund('a')
  expect(limit.waitMs('a', 910)).toBe(0)
})

it('refuses further keys while it is full', () => {
  const limit = new AttemptLimit(RATE)
  for (let key = 1; key < BUCKETS_MAX; key++) limit.charge(`${key}`, 0)
  expect(limit.waitMs('last', 0)).toBe(0)
  limit.charge('last', 0)
  expect([limit.waitMs('more', 99), limit.waitMs('more', 100)]).toEqual([100, 0])
})
