import { expect, it } from 'vitest'
import { ProbeSchedule } from '../../src/core/probe-schedule.ts'

const MINUTE = 60_000

it('a probe that did not fail is repeated only after a change or a reset', () => {
  const schedule = new ProbeSchedule()
  expect(schedule.isDue('absent', 0)).toBe(true)
  schedule.record('absent', { hasFailed: false, now: 0 })
  expect(schedule.isDue('absent', 1e12)).toBe(false)
  expect(schedule.isDue('present', 1)).toBe(true)
  schedule.reset()
  expect(schedule.isDue('absent', 1)).toBe(true)
})

it('a failed probe is retried after a minute, with a backoff that a change resets', () => {
  const schedule = new ProbeSchedule()
  let now = 0
  const failAndWait = (identity: string): number => {
    const failedAt = now
    schedule.record(identity, { hasFailed: true, now })
    while (!schedule.isDue(identity, now)) now += MINUTE / 2
    return (now - failedAt) / MINUTE
  }
  const minutes = Array.from({ length: 7 }, () => failAndWait('broken'))
  expect(minutes).toEqual([1, 4, 16, 64, 256, 360, 360])
  expect(failAndWait('other permissions')).toBe(1)
})
