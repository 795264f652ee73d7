import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  checkThrottle,
  THROTTLE_POINTS_MAX,
  type ThrottleConfig,
  type ThrottleCurve,
  throttleIntensity,
  type ThrottlePoint,
} from '../../src/core/throttle.ts'

const part = fc.double({ min: 0, max: 1, noNaN: true })
const level = fc.double({ min: 0, max: 3, noNaN: true })

const points = fc
  .tuple(fc.array(part, { maxLength: 8 }), fc.array(part, { minLength: 10, maxLength: 10 }))
  .map(([between, shares]): readonly ThrottlePoint[] => {
    const xs = [...new Set([0, ...between, 1])].sort((one, other) => one - other)
    shares.sort((one, other) => one - other)
    return xs.map((x, index) => [x, shares[index] ?? 1])
  })

const curve: fc.Arbitrary<ThrottleCurve> = fc.oneof(
  fc.constant({ type: 'linear' as const }),
  fc.record({
    type: fc.constant('exponential' as const),
    exponent: fc.double({ min: 0.1, max: 10, noNaN: true }),
  }),
  fc.record({ type: fc.constant('custom' as const), points }),
)

const config: fc.Arbitrary<ThrottleConfig> = fc.record({ threshold: part, max: part, curve })

const linear: ThrottleConfig = { threshold: 0.7, max: 0.9, curve: { type: 'linear' } }

describe('the intensity of a throttle', () => {
  it.each([
    [0.5, 0],
    [0.7, 0],
    [0.85, 0.45],
    [1, 0.9],
    [7, 0.9],
  ])('linear from 0.7 up to 0.9: at %d it is %d', (at, intensity) => {
    expect(throttleIntensity(at, linear)).toBeCloseTo(intensity, 12)
  })

  it('follows a power curve, cubic by default', () => {
    const half = (exponent?: number): number =>
      throttleIntensity(0.85, {
        ...linear,
        curve: { type: 'exponential', ...(exponent !== undefined && { exponent }) },
      })
    expect(half()).toBeCloseTo(0.9 / 8, 12)
    expect(half(2)).toBeCloseTo(0.9 / 4, 12)
  })

  it('interpolates linearly between custom points', () => {
    const points: readonly ThrottlePoint[] = [
      [0, 0.25],
      [0.5, 0.5],
      [1, 1],
    ]
    const at = (x: number): number =>
      throttleIntensity(x, { threshold: 0, max: 1, curve: { type: 'custom', points } })
    expect([0, 0.25, 0.5, 0.75, 1].map(at)).toEqual([0, 0.375, 0.5, 0.75, 1])
  })

  it('is 0 up to a full buffer if the threshold is 1', () => {
    const late = { ...linear, threshold: 1 }
    expect([0, 0.99, 1, 1.01].map((at) => throttleIntensity(at, late))).toEqual([0, 0, 0, 0.9])
  })

  it('is 0 up to the threshold, never exceeds its maximum, and never decreases', async () => {
    await fc.assert(
      fc.property(config, level, level, (any, one, other) => {
        checkThrottle(any)
        const [low, high] = [Math.min(one, other), Math.max(one, other)]
        const [atLow, atHigh] = [throttleIntensity(low, any), throttleIntensity(high, any)]
        expect(atLow).toBeGreaterThanOrEqual(0)
        expect(atHigh).toBeLessThanOrEqual(any.max)
        // Allow for rounding errors.
        expect(atHigh).toBeGreaterThanOrEqual(atLow - 1e-12)
        if (low <= any.threshold) expect(atLow).toBe(0)
      }),
    )
  })
})

const ends = (between: readonly ThrottlePoint[]): ThrottleCurve => ({
  type: 'custom',
  points: [[0, 0], ...between, [1, 1]],
})
const many = (count: number): ThrottleCurve =>
  ends(Array.from({ length: count - 2 }, (_, index) => [(index + 1) / count, 0.5]))

describe('a throttle configuration', () => {
  it.each<[string, Partial<ThrottleConfig>]>([
    ['throttle.threshold must be 0 to 1, got -0.1', { threshold: -0.1 }],
    ['throttle.threshold must be 0 to 1, got 1.1', { threshold: 1.1 }],
    ['throttle.max must be 0 to 1, got NaN', { max: NaN }],
    [
      'throttle.curve.exponent must be more than 0, got 0',
      { curve: { type: 'exponential', exponent: 0 } },
    ],
    [
      'throttle.curve.points must be 2 to 64, got 1',
      { curve: { type: 'custom', points: [[0, 0]] } },
    ],
    ['throttle.curve.points must be 2 to 64, got 65', { curve: many(THROTTLE_POINTS_MAX + 1) }],
    [
      'throttle.curve.points must begin at 0 and end at 1',
      {
        curve: {
          type: 'custom',
          points: [
            [0, 0],
            [0.9, 1],
          ],
        },
      },
    ],
    ['throttle.curve.points[1] must be 0 to 1, got 2', { curve: ends([[0.5, 2]]) }],
    [
      'throttle.curve.points[2] must lie beyond the one before, and not below it',
      {
        curve: ends([
          [0.5, 0.5],
          [0.5, 0.6],
        ]),
      },
    ],
    [
      'throttle.curve.points[2] must lie beyond the one before, and not below it',
      {
        curve: ends([
          [0.5, 0.5],
          [0.6, 0.4],
        ]),
      },
    ],
  ])('is refused: %s', (message, wrong) => {
    expect(() => checkThrottle(wrong)).toThrow(new RangeError(message))
  })

  it('is accepted at its limits', () => {
    checkThrottle({ threshold: 0, max: 0, curve: many(THROTTLE_POINTS_MAX) })
    checkThrottle({ threshold: 1, max: 1, curve: { type: 'exponential' } })
  })
})
