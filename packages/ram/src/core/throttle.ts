/**
 * Computes how much the writer is throttled while the standbys fall behind.
 *
 * The level is the backlog as a fraction of the buffer. Up to the threshold there is no throttling.
 * From there to a full buffer, the intensity follows a curve up to its maximum.
 */
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'

/**
 * A point of a curve: x from 0 (threshold) to 1 (full), and a fraction of the maximum intensity.
 */
export type ThrottlePoint = readonly [x: number, share: number]

/** The shape of the intensity over x, which runs from 0 at the threshold to 1 at a full buffer. */
export type ThrottleCurve =
  /** Proportional to x. */
  | { readonly type: 'linear' }
  /** x to the power of `exponent`: gentle at first, steep at the end. */
  | {
      readonly type: 'exponential'
      /**
       * It must be above 0.
       * @default 3
       */ readonly exponent?: number
    }
  /** Piecewise linear, from x = 0 to x = 1. Neither coordinate may decrease. */
  | { readonly type: 'custom'; readonly points: readonly ThrottlePoint[] }

export interface ThrottleConfig {
  /**
   * The level up to which there is no throttling, from 0 to 1. A lower one throttles sooner and
   * more gently. A higher one lets bursts pass but leaves less room to react. At 1, throttling
   * starts only when the buffer is full.
   */
  readonly threshold: number
  /** The fraction of time for which the writer is paused at a full buffer, from 0 to 1. */
  readonly max: number
  readonly curve: ThrottleCurve
}

const EXPONENT = 3
/** The maximum number of points in a custom curve. */
export const THROTTLE_POINTS_MAX = 64

/** Returns the fraction of time to pause the writer: 0 to `max`, non-decreasing in `level`. */
export function throttleIntensity(level: number, config: ThrottleConfig): number {
  checkType('level', level, 'number')
  checkType('config', config, 'object')
  checkTypes(config)
  checkType('curve', config.curve, 'object')
  return intensityAt(level, config)
}

/** Works like {@link throttleIntensity} for settings that have been checked. */
export function intensityAt(level: number, { threshold, max, curve }: ThrottleConfig): number {
  if (level <= threshold) return 0
  // A threshold of 1 would divide by zero.
  const x = threshold < 1 ? Math.min((level - threshold) / (1 - threshold), 1) : 1
  return max * shareAt(x, curve)
}

function shareAt(x: number, curve: ThrottleCurve): number {
  switch (curve.type) {
    case 'linear':
      return x
    case 'exponential':
      return x ** (curve.exponent ?? EXPONENT)
    case 'custom': {
      const end = curve.points.findIndex(([at]) => at >= x)
      const [before, after] = [curve.points[end - 1], curve.points[end]]
      if (after === undefined) return 1 // Validated points never get here.
      if (before === undefined) return after[1]
      const share = before[1] + ((after[1] - before[1]) * (x - before[0])) / (after[0] - before[0])
      return Math.min(share, after[1])
    }
  }
}

/**
 * Validates throttle settings.
 * @throws {RangeError} starting with the name of the invalid one
 */
export function checkThrottle(config: Partial<ThrottleConfig>): void {
  checkTypes(config)
  const { threshold, max, curve } = config
  if (threshold !== undefined) checkPart('throttle.threshold', threshold)
  if (max !== undefined) checkPart('throttle.max', max)
  if (curve?.type === 'custom') checkPoints(curve.points)
  if (curve?.type !== 'exponential' || curve.exponent === undefined) return
  if (curve.exponent > 0 && curve.exponent < Infinity) return
  throw new RangeError(`throttle.curve.exponent must be more than 0, got ${curve.exponent}`)
}

function checkTypes(config: Partial<ThrottleConfig>): void {
  checkReleasedOptions('throttle', config, { threshold: 'number?', max: 'number?', curve: 'any' })
  if (config.curve === undefined) return
  checkFields('curve', config.curve, { type: 'string' })
  if (config.curve.type !== 'custom') return
  checkType('points', config.curve.points, 'array')
  for (const point of config.curve.points) checkType('each of points', point, 'array')
}

function checkPart(name: string, value: number): void {
  if (!(value >= 0 && value <= 1)) throw new RangeError(`${name} must be 0 to 1, got ${value}`)
}

function checkPoints(points: readonly ThrottlePoint[]): void {
  const name = 'throttle.curve.points'
  if (points.length < 2 || points.length > THROTTLE_POINTS_MAX) {
    throw new RangeError(`${name} must be 2 to ${THROTTLE_POINTS_MAX}, got ${points.length}`)
  }
  if (points.at(0)?.[0] !== 0 || points.at(-1)?.[0] !== 1) {
    throw new RangeError(`${name} must begin at 0 and end at 1`)
  }
  for (const [index, [x, share]] of points.entries()) {
    checkPart(`${name}[${index}]`, share)
    const [xBefore, shareBefore] = points[index - 1] ?? [-1, 0]
    if (x > xBefore && share >= shareBefore) continue
    throw new RangeError(`${name}[${index}] must lie beyond the one before, and not below it`)
  }
}
