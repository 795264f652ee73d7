import { openSpanOf } from '@mycelium/component/core'
import { expect, it } from 'vitest'
import { isExcluded } from '../../../src/core/updates/exclusion.ts'
import {
  type Attempt,
  FIRST_CHECK_MS,
  HUB_REQUESTS_MAX,
  isAttemptDue,
  isCheckDue,
  mayAskHub,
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
  expect(mayAskHub('check', [{ at: 0, count: HUB_REQUESTS_MAX / 2 }], 0)).toBe(false)
  const asked = (count: number, hours: number) =>
    mayAskHub('update', [{ at: 0, count }], hours * HOUR_MS)
  const max = HUB_REQUESTS_MAX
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
