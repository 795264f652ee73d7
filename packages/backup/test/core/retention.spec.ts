import { expect, it } from 'vitest'
import { type RetentionPolicy, selectExpired } from '../../src/index.ts'

const DAY_MS = 86_400_000
/** One backup for each day of 2026, which ends on a Thursday. */
const YEAR = Array.from({ length: 365 }, (_, day) => {
  const time = Date.UTC(2026, 0, 1, 3) + day * DAY_MS
  return { id: new Date(time).toISOString().slice(5, 10), name: 'web', time }
})

function keptOf(backups: typeof YEAR, policy?: RetentionPolicy): string {
  const expired = selectExpired(backups, policy)
  return backups.flatMap((one) => (expired.includes(one) ? [] : one.id)).join(' ')
}

it('keeps 7 days, 4 weeks and 6 months by default', () => {
  const [months, sundays] = ['07-31 08-31 09-30 10-31 11-30', '12-13 12-20']
  expect(keptOf(YEAR)).toBe(`${months} ${sundays} 12-25 12-26 12-27 12-28 12-29 12-30 12-31`)
})

it('always keeps the newest of each name, however old, and those that it is told to', () => {
  const deleted = { id: 'old', name: 'db', time: 0 }
  const policy = { days: 0, weeks: 0, months: 0, keep: ['03-01'] }
  expect(keptOf([...YEAR.toReversed(), deleted], policy)).toBe('12-31 03-01 old')
})

it('refuses a negative number of periods, and a misspelt field', () => {
  expect(() => selectExpired(YEAR, { daily: 30 } as RetentionPolicy)).toThrow('got daily')
  expect(() => selectExpired(YEAR, { weeks: -1 })).toThrow('weeks must be')
})
