import { expect, it } from 'vitest'
import { boundsOf, type ClockBounds, narrowed, offsetOf } from '../../src/core/clock-bounds.ts'

/** Measures a clock that is `aheadMs` ahead, with these delays of the request and the response. */
function measure(askedAt: number, aheadMs: number, thereMs: number, backMs: number): ClockBounds {
  const unixMs = askedAt + thereMs + aheadMs
  return boundsOf({ unixMs, stepMs: 1, askedAt, at: askedAt + thereMs + backMs })
}

it.each([
  [0, 8_000],
  [8_000, 0],
  [3, 3],
])('never takes delays of %d and %d ms for a difference of clocks', (thereMs, backMs) => {
  const { aheadMs, errorMs } = offsetOf(measure(100, 0, thereMs, backMs), 0)
  expect(Math.abs(aheadMs)).toBeLessThanOrEqual(errorMs)
})

it('keeps a known difference through a slow answer', () => {
  const bounds = narrowed(measure(5_000, 2_000, 0, 5_000), measure(0, 2_000, 1, 1))
  const { aheadMs, errorMs } = offsetOf(bounds, 0)
  expect(errorMs).toBeLessThan(20)
  expect(Math.abs(aheadMs - 2_000)).toBeLessThanOrEqual(errorMs)
})

it('forgets a difference once the clock has been set', () => {
  const now = measure(5_000, 0, 1, 1)
  expect(narrowed(now, measure(0, 2_000, 1, 1))).toEqual(now)
})
