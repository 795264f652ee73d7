import { openSpanOf } from '@mycelium/component/core'
import { expect, it } from 'vitest'
import { wasWindowMissed } from '../../../src/component/updates/missed-window.ts'
import { SHARE_LIMITS } from '../../../src/core/fair-share.ts'
import { isExcluded } from '../../../src/core/updates/exclusion.ts'
import {
  type Attempt,
  FIRST_CHECK_MS,
  hubObstacleOf,
  isAttemptDue,
  isCheckDue,
  type UpdateWindow,
} from '../../../src/core/updates/schedule.ts'

const HOUR_MS = 3_600_000
const NIGHT = { from: '23:30', to: '01:00', timeZone: 'Europe/Berlin', since: 0 }

/** Returns the times of the attempts in the two weeks around a change of the clocks. */
function attemptsOf(window: UpdateWindow): string[] {
  const times: string[] = []
  let last: Attempt | undefined
  const start = Date.parse('2027-03-21T12:00Z')
  for (let now = start; now < start + 14 * 24 * HOUR_MS; now += HOUR_MS / 2) {
    const span = openSpanOf(window, now)
    if (!span || !isAttemptDue(window, last, { ...span, now })) continue
    last = { at: now, until: span.closesAt }
    times.push(new Date(now).toISOString().slice(5, 16))
  }
  return times
}

it('makes one attempt in each window, by the local time and the day on which it opens', () => {
  expect(attemptsOf(NIGHT)).toHaveLength(14)
  expect(attemptsOf({ ...NIGHT, day: 'sat' })).toEqual(['03-27T22:30', '04-03T21:30'])
  expect(attemptsOf({ ...NIGHT, from: '02:00', to: '04:00' })).toHaveLength(14)
})

it('makes another attempt if the window is set again, or a wrong clock has dated the last', () => {
  const isDue = (at: number, since = 0) =>
    isAttemptDue({ ...NIGHT, since }, { at, until: at + HOUR_MS }, { opensAt: 0, now: 20 })
  expect([isDue(10), isDue(10, 15), isDue(48 * HOUR_MS)]).toEqual([false, true, true])
})

it('checks daily, and for the first time only after hours', () => {
  const first = [FIRST_CHECK_MS - 1, FIRST_CHECK_MS].map((ms) => isCheckDue(undefined, 0, ms))
  const later = [23, 24, -25].map((hours) => isCheckDue(0, hours * HOUR_MS, 0))
  expect([...first, ...later]).toEqual([false, true, false, true, true])
})

it('stops asking Docker Hub at its share of the limit, for six hours', () => {
  const max = SHARE_LIMITS.hubRequests.totalMax
  const asked = (count: number, hours: number, isDaily = false) =>
    hubObstacleOf({ payer: undefined, isDaily }, [{ at: 0, count }], hours * HOUR_MS) === undefined
  expect([asked(max / 2 - 1, 0, true), asked(max / 2, 0, true)]).toEqual([true, false])
  expect([asked(max - 1, 0), asked(max, 5.9), asked(max, 6)]).toEqual([true, false, true])
})

it.each([
  ['enable', 'false', true],
  ['enable', 'False', true],
  ['enable', 'true', false],
  ['monitor-only', 'true', true],
  ['monitor-only', 'false', false],
])("reads Watchtower's label %s=%s", (key, value, expected) => {
  expect(isExcluded({ [`com.centurylinklabs.watchtower.${key}`]: value })).toBe(expected)
})

// The first day of 1970 was a Thursday.
it.each([
  [{ hours: 28 }, false],
  [{ hours: 30 }, true],
  [{ hours: 30, triedAt: 3 }, true],
  [{ hours: 30, triedAt: 27 }, false],
  [{ hours: 30, triedAt: 27, obstacle: 'db is unhealthy' }, true],
  [{ hours: 30, changedAt: 29 }, false],
  [{ hours: 30, day: 'sat' }, false],
  [{ hours: 100, day: 'sat' }, true],
  [{ hours: 100, day: 'sat', triedAt: 51 }, false],
] as const)('judges whether a window from 03:00 to 05:00 was missed: %j', (given, isMissed) => {
  const { hours, day, triedAt, obstacle, changedAt } = {
    ...{ day: undefined, triedAt: undefined, obstacle: undefined, changedAt: 0 },
    ...given,
  }
  const window = { from: '03:00', to: '05:00', timeZone: 'UTC', since: 0, day }
  const last = triedAt && { at: triedAt * HOUR_MS, until: 0, obstacle }
  const times = { changedAt: changedAt * HOUR_MS, now: hours * HOUR_MS }
  expect(wasWindowMissed(window, last, times)).toBe(isMissed)
})
