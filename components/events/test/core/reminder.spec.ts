import { expect, it } from 'vitest'
import { Reminder } from '../../src/core/reminder.ts'

const DAY_MS = 86_400_000
const advice = (key: string) => ({ key, severity: 'advice', message: '', fix: '' }) as const
const UPDATE = advice('update-available/photos')

it('gathers the updates for an hour, and then tells of them once a week', () => {
  const reminder = new Reminder(60_000)
  const dueAfter = (ms: number, findings = [UPDATE, advice('KVM')]) => {
    reminder.observe(findings, ms)
    return reminder.dueFor(undefined, 0)
  }
  expect([dueAfter(0), dueAfter(3_599_999), dueAfter(3_600_000)]).toEqual([[], [], [UPDATE]])
  const later = [6.9, 7, -400].map((days) => reminder.dueFor(0, days * DAY_MS))
  expect(later).toEqual([[], [UPDATE], [UPDATE]])
  expect([dueAfter(3_700_000, []), dueAfter(3_800_000)]).toEqual([[], []])
})
