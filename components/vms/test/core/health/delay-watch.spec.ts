import { beforeEach, expect, it } from 'vitest'
import {
  type DelayFigures,
  type DelayReport,
  DelayWatch,
} from '../../../src/core/health/delay-watch.ts'

const QUIET = { delayMs: 20, maxDelayMs: 250, slowdown: 0 }
const LATE = { delayMs: 20_345, slowdown: 0.93, cause: 'link' }

let watch: DelayWatch
let now: number
beforeEach(() => {
  watch = new DelayWatch()
  now = 0
})

/** Returns the report of each second. */
function pass(seconds: number, figures: Partial<DelayFigures> = {}): (DelayReport | undefined)[] {
  return Array.from({ length: seconds }, () => watch.step({ ...QUIET, ...figures }, (now += 1_000)))
}
const kindsIn = (reports: readonly (DelayReport | undefined)[]): unknown[] => [
  ...new Set(reports.map((one) => one?.lasting?.kind)),
]

it('bursts are shown at once, but are no trouble however often they come', () => {
  pass(60)
  for (let burst = 0; burst < 50; burst++) {
    const reports = [...pass(45, LATE), ...pass(60)]
    expect(reports[0]).toMatchObject({ delayMs: 20_000, slowdown: 0.9, cause: 'link' })
    expect(kindsIn(reports)).toEqual([undefined])
  }
})

it('a lasting delay is one trouble, through lulls, until it has been over for a minute', () => {
  expect(kindsIn(pass(70, LATE))).toEqual([undefined, 'delayed'])
  const uneven = [...pass(40), ...pass(40, LATE), ...pass(600, { delayMs: 400 }), ...pass(50)]
  expect(kindsIn(uneven)).toEqual(['delayed'])
  expect(pass(15).at(-1)).toEqual({ maxDelayMs: 250, slowdown: 0 })
})

it('a longer target ends the trouble at once', () => {
  expect(pass(70, LATE).at(-1)?.lasting?.kind).toBe('delayed')
  expect(kindsIn(pass(70, { ...LATE, maxDelayMs: 30_000 }))).toEqual([undefined])
})

it('a delay with short gaps adds up, and one just over the target does not', () => {
  expect(kindsIn(pass(3_600, { delayMs: 450 }))).toEqual([undefined])
  const gaps = Array.from({ length: 5 }, () => [...pass(30, LATE), ...pass(10)])
  expect(kindsIn(gaps.flat())).toEqual([undefined, 'delayed'])
})

it('a slowdown that keeps responses quick counts only after half an hour', () => {
  const copying = { delayMs: 200, slowdown: 0.9 }
  expect(kindsIn(pass(1_790, copying))).toEqual([undefined])
  expect(kindsIn([...pass(20, copying), ...pass(280)])).toEqual([undefined, 'slowed'])
  expect(pass(30).at(-1)?.lasting).toBeUndefined()
})

it('the report of a quiet guest never changes, and that of a busy one every ten seconds', () => {
  const changes = (scale: number): number => {
    const reports = Array.from({ length: 100 }, (_, at) => pass(1, { delayMs: scale * at })[0])
    return new Set(reports).size
  }
  expect(changes(2)).toBe(1)
  expect(changes(1_000)).toBeLessThanOrEqual(12)
})

it('a stalled daemon does not make a trouble of one sample', () => {
  pass(1)
  now += 3_600_000
  expect(kindsIn(pass(1, LATE))).toEqual([undefined])
})
