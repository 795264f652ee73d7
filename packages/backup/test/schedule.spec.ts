import { lastDueAt } from '@mycelium/component/core'
import { describe, expect, it, vi } from 'vitest'
import { problemsOf } from '../src/component/problems.ts'
import { parseMoment, renderMoment } from '../src/core/moment.ts'
import {
  DAY_MS,
  intervalsOf,
  isSaveDue,
  isTestDue,
  LOCAL_INTERVALS,
  mayStandIn,
  monthlyDownloadsOf,
  withoutFuture,
} from '../src/component/schedule.ts'

const HOUR_MS = 3_600_000
const schedule = { at: '03:00', timeZone: 'Europe/Berlin', since: Date.parse('2027-01-01') }
const due = Date.parse('2027-02-10T03:00+01:00')
const failure = (time: number) => ({ time, message: 'why' })

describe('the nightly run', () => {
  it.each([
    ['2027-02-10T03:00:30+01:00', '2027-02-10T03:00+01:00'],
    ['2027-02-10T02:59:59+01:00', '2027-02-09T03:00+01:00'],
    ['2027-02-10T00:10:00+01:00', '2027-02-09T03:00+01:00'],
    ['2027-07-10T12:00:00+02:00', '2027-07-10T03:00+02:00'],
  ])('at %s was last due at %s', (now, expected) => {
    expect(lastDueAt(schedule, Date.parse(now))).toBe(Date.parse(expected))
  })

  it('is due once on a night in which the clocks skip its time', () => {
    const skipped = { ...schedule, at: '02:30' }
    let [time, count] = [Date.parse('2027-03-27T12:00Z'), 0]
    for (let now = time; now < Date.parse('2027-03-28T12:00Z'); now += 60_000)
      if (isSaveDue({ saved: { time } }, skipped, now)) [time, count] = [now, count + 1]
    expect(count).toBe(1)
  })

  it('saves what is older than that, or is dated by a wrong clock', () => {
    const isDue = (time: number) => isSaveDue({ saved: { time } }, schedule, due + HOUR_MS)
    expect([due - 1, due, due + 400 * DAY_MS].map(isDue)).toEqual([true, false, true])
  })

  it('repeats a failed backup after an hour, which is also when another node stands in', () => {
    const times = [due + HOUR_MS - 1, due + HOUR_MS + 1]
    expect(times.map((now) => isSaveDue({ saveFailure: failure(due) }, schedule, now))).toEqual([
      false,
      true,
    ])
    expect(times.map((now) => mayStandIn(schedule, now))).toEqual([false, true])
  })

  it('tests each week, repeats a failed test the next night, and spares the first run', () => {
    const saved = { time: due }
    const isDue = (outcomes: object, since = schedule.since) =>
      isTestDue({ saved, ...outcomes }, { ...schedule, since }, due + 1)
    expect([6, 7].map((days) => isDue({ tested: { time: due - days * DAY_MS } }))).toEqual([
      false,
      true,
    ])
    expect([due, due - 1].map((time) => isDue({ testFailure: failure(time) }))).toEqual([
      false,
      true,
    ])
    expect([isDue({}), isDue({}, due)]).toEqual([true, false])
  })
})

describe('the downloads of tests and checks', () => {
  const remote = intervalsOf({ url: 's3://garden' })

  it('stay below the stored size in an average month, unless the target is a directory', () => {
    expect(monthlyDownloadsOf(remote)).toBeLessThan(1)
    expect(intervalsOf({ url: 'file:///mnt/nas', checkDays: 5 })).toEqual({
      testDays: 7,
      checkDays: 5,
    })
  })

  it.each([
    [LOCAL_INTERVALS, 30, [0, 1, 3, 7, 14, 21, 28]],
    [remote, 200, [0, 13, 39, 91, 181]],
  ])('back off while a test fails: %j', (intervals, nights, expected) => {
    const [days, utc] = [[] as number[], { ...schedule, at: '02:00', timeZone: 'UTC' }]
    for (let day = 0; day < nights; day++) {
      const last = days.at(-1)
      const testFailure =
        last === undefined
          ? undefined
          : { ...failure(due + last * DAY_MS + HOUR_MS), count: days.length }
      if (isTestDue({ saved: { time: due }, testFailure }, utc, due + day * DAY_MS, intervals))
        days.push(day)
    }
    expect(days).toEqual(expected)
  })

  it('are late only after their interval', () => {
    const problemsAfter = (days: number) =>
      problemsOf(
        'web',
        { saved: { time: due }, tested: { time: due - days * DAY_MS } },
        due,
        remote,
      )
    expect([problemsAfter(92), problemsAfter(93)]).toMatchObject([
      [],
      [{ name: 'backup-untested' }],
    ])
  })
})

it.each([
  [{}, ['backup-none']],
  [{ saved: { time: due }, since: due - 10 * DAY_MS }, ['backup-untested']],
  [{ saved: { time: due }, tested: { time: due } }, []],
  [{ saved: { time: due - 2 * DAY_MS }, tested: { time: due } }, ['backup-late']],
  [
    { saved: { time: due }, saveFailure: failure(due), testFailure: failure(due) },
    ['backup-failed', 'backup-test-failed'],
  ],
  [
    { saved: { time: due }, testFailure: { ...failure(due), isSkipped: true } },
    ['backup-untested'],
  ],
  [{ saved: { time: due }, tested: { time: due - 10 * DAY_MS } }, ['backup-untested']],
])('the problems of %j are %j', (outcomes, names) => {
  expect(problemsOf('web', outcomes, due).map(({ name }) => name)).toEqual(names)
})

it('a backup from the future is chosen only if there is no other', () => {
  const [past, future] = [{ time: due }, { time: due + 2 * DAY_MS }]
  expect([withoutFuture([past, future], due), withoutFuture([future], due)]).toEqual([
    [past],
    [future],
  ])
})

it('a typed time means the end of its day, minute or second, in the local time zone', () => {
  vi.stubEnv('TZ', 'Asia/Tokyo')
  const read = ['2027-01-03', '2027-01-03 14:30', '2027-01-03t05:30:10z'].map((text) =>
    renderMoment(parseMoment(text)!),
  )
  vi.unstubAllEnvs()
  expect(read).toEqual(['2027-01-03 23:59:59', '2027-01-03 14:30:59', '2027-01-03 14:30:10'])
  expect(['2027-02-30', '2027-13-01', '3.1.2027', ''].map(parseMoment)).toEqual(
    new Array(4).fill(undefined),
  )
})
