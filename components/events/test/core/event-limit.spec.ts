import { expect, it } from 'vitest'
import { EVENTS_PER_HOUR_MAX } from '../../src/constants.ts'
import { EventLimit } from '../../src/core/event-limit.ts'
import { eventOf } from '../event-of.ts'

it('drops the events of one node beyond the limit for that hour, and says so once', () => {
  const limit = new EventLimit()
  const many = Array.from({ length: EVENTS_PER_HOUR_MAX }, (_, at) => eventOf(at, { node: 'ann' }))
  expect(limit.admit('ann', many, 0)).toEqual(many)
  expect(limit.admit('ann', many, 1)).toMatchObject([{ type: 'events.dropped' }])
  expect(limit.admit('ann', many, 2)).toEqual([])
  expect(limit.admit('bob', many.slice(0, 1), 3)).toMatchObject([{ node: 'bob' }])
  expect(limit.admit('ann', many, 3_600_000)).toEqual(many)
})
