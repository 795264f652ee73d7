/** Tests the order and the time limits of CI on a virtual clock. Prints TAP. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { Standing } from '../ci/results.ts'
import { planCi, type Planned, planRecorded, runInLanes } from '../ci/schedule.ts'

const MINUTE_MS = 60_000

/** Returns a subject that takes `minutes`, and last ran on a day of January, if that is given. */
function standing(name: string, state: Standing['state'], minutes: number, day?: number): Standing {
  const form = { covers: '', isExclusive: name.startsWith('exclusive') }
  const isAlways = name.startsWith('always')
  const subject = { name, packages: [], needs: [], short: form, long: form, isAlways }
  const outcome = state === 'stale' ? 'passed' : state
  const date = new Date(Date.UTC(2027, 0, day ?? 0)).toISOString()
  const result = { outcome, seconds: minutes * 60, date, commit: '', hash: '' }
  const judged = { key: name, state, isKnown: state === 'passed' }
  return { ...judged, subject, form: 'short', result: day === undefined ? undefined : result }
}

/** Runs a plan in two lanes. Returns the minute at which each subject starts, and those left. */
async function simulate(plan: readonly Planned[]): Promise<{ starts: string[]; left: string[] }> {
  const jobs = plan.map(({ standing: { subject, result }, startByMs }) => {
    const isExclusive = subject.short.isExclusive ?? false
    return { name: subject.name, ms: (result?.seconds ?? 60) * 1000, isExclusive, startByMs }
  })
  let nowMs = 0
  const starts: string[] = []
  const ends: { readonly atMs: number; readonly end: () => void }[] = []
  const left = runInLanes(jobs, {
    count: 2,
    elapsedMs: () => nowMs,
    run: ({ name, ms }) => {
      starts.push(`${name} ${nowMs / MINUTE_MS}`)
      return new Promise((end) => ends.push({ atMs: nowMs + ms, end }))
    },
  })
  for (let next; (next = ends.sort((one, other) => one.atMs - other.atMs).shift());) {
    nowMs = next.atMs
    next.end()
    await setImmediate()
  }
  return { starts, left: (await left).map(({ name }) => name) }
}

test('CI runs what it always runs, then what lacks a pass, then the stalest', async () => {
  const plan = planCi([
    standing('recent', 'passed', 1, 9),
    standing('old', 'passed', 1, 1),
    standing('changed', 'stale', 1, 8),
    standing('failed', 'failed', 1, 7),
    standing('new', 'stale', 1),
    standing('always', 'passed', 1, 9),
  ])
  assert.deepEqual(await simulate(plan), {
    starts: ['always 0', 'new 0', 'failed 1', 'changed 1', 'old 2', 'recent 2'],
    left: [],
  })
})

test('CI starts no changed subject after 55 minutes, and no other after 35', async () => {
  const runAfter = (minutes: number): ReturnType<typeof simulate> =>
    simulate(
      planCi([
        ...[1, 2, 3].map((one) => standing(`always${one}`, 'passed', minutes, 1)),
        standing('changed', 'stale', 0, 1),
        standing('other', 'passed', 1, 1),
      ]),
    )
  assert.deepEqual((await runAfter(35)).left, [])
  assert.deepEqual((await runAfter(36)).left, ['other'])
  assert.deepEqual((await runAfter(55)).left, ['other'])
  assert.deepEqual(await runAfter(56), {
    starts: ['always1 0', 'always2 0', 'always3 56'],
    left: ['changed', 'other'],
  })
})

test('nothing runs beside an exclusive subject', async () => {
  const names = ['one', 'exclusive', 'two', 'three']
  const plan = planCi(names.map((name, day) => standing(name, 'stale', 5, day)))
  assert.deepEqual((await simulate(plan)).starts, ['one 0', 'exclusive 5', 'two 10', 'three 10'])
})

test('a recorded run takes unknown outcomes first, and keeps to its budget', async () => {
  const standings = [
    standing('passed', 'passed', 10, 1),
    standing('huge', 'stale', 61, 2),
    standing('skipped', 'skipped', 45, 4),
    standing('changed', 'stale', 45, 3),
    standing('late', 'stale', 20, 5),
  ]
  assert.deepEqual(await simulate(planRecorded(standings, 60 * MINUTE_MS)), {
    starts: ['skipped 0', 'changed 0', 'passed 45'],
    left: ['huge', 'late'],
  })
})

test('a recorded run leaves no lane idle before an exclusive subject or at its end', async () => {
  const minutes = { one: 5, exclusive1: 1, two: 5, long: 10, exclusive2: 2 }
  const standings = Object.entries(minutes).map(([name, some]) => standing(name, 'stale', some, 1))
  const { starts } = await simulate(planRecorded(standings, Infinity))
  assert.deepEqual(starts, ['exclusive2 0', 'exclusive1 2', 'long 3', 'one 3', 'two 8'])
})
