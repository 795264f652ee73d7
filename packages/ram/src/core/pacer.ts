/**
 * Matches a writer's pace to its standbys: decides how much it is throttled, when it is paused, and
 * when the next checkpoint is due. It does no I/O.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { LATENCY_PROFILES, type LatencyClass, LatencySwitch } from './latency-profile.ts'
import { Overflow, type OverflowConfig, type OverflowState } from './overflow.ts'
import { checkThrottle, intensityAt, type ThrottleConfig } from './throttle.ts'

/** The pacer's settings. Omitted ones follow the current latency profile. */
export interface PacerInit extends Partial<OverflowConfig> {
  /**
   * The allowed backlog, before the profile's factor is applied. A larger buffer absorbs longer
   * bursts; a smaller one keeps the standbys and the output closer behind.
   *
   * @default 1 GiB
   */
  readonly bufferBytes?: number
  /** @default `max`: 0.9 */
  readonly throttle?: Partial<ThrottleConfig>
  /**
   * The time between the starts of two checkpoints, but at least 8 times the measured pause. A
   * shorter interval loses less on failover; a longer one pauses the writer less often.
   */
  readonly intervalMs?: number
  /**
   * The time from the end of one checkpoint to the next while output is waiting, if that is sooner
   * than `intervalMs`. A shorter time delays output less; a longer one interrupts a writer with
   * constant output less often.
   *
   * @default 5
   */
  readonly outputIntervalMs?: number
  /**
   * The minimum for `outputIntervalMs`, as a multiple of the measured pause.
   * @default 2
   */
  readonly outputPausesMin?: number
  /**
   * The most that `outputPausesMin` may delay a checkpoint, unless that is less than two pauses.
   * @default no limit
   */
  readonly outputIntervalMsMax?: number
}

export type PacerInput =
  /** The bytes that some standby lacks: the checkpoint in flight, and what was written since. */
  | { readonly type: 'backlog'; readonly bytes: number }
  /** A checkpoint was taken, which paused the writer. */
  | { readonly type: 'checkpoint'; readonly startedAt: MonotonicMs; readonly pauseMs: number }
  /** The mean round-trip time of the slowest peer. */
  | { readonly type: 'round-trip'; readonly ms: number }

/** The pacer's current decision. */
export interface Pacing {
  /** The backlog as a fraction of the buffer. It may exceed 1. */
  readonly level: number
  /** The fraction of time for which the writer should be paused, from 0 to 1. */
  readonly intensity: number
  readonly state: OverflowState
  readonly profile: LatencyClass
  /** The checkpoint interval while no output is waiting. */
  readonly intervalMs: number
}

/** Decides on throttling and checkpoint times from measurements. */
export interface Pacer {
  readonly pacing: Pacing
  /** The allowed backlog, with the profile's factor applied. */
  readonly bufferBytes: number
  /** Records a measurement and returns the new decision. */
  step(input: PacerInput, now: MonotonicMs): Pacing
  /**
   * Returns when the next checkpoint is due.
   * @param isOutputHeld - true if output is waiting that no checkpoint covers yet
   */
  checkpointAt(isOutputHeld: boolean): MonotonicMs
}

const BUFFER_BYTES = 2 ** 30
const THROTTLE_MAX = 0.9
const OUTPUT_INTERVAL_MS = 5
/** The minimum interval, in pauses. The writer is paused for at most an eighth of the time. */
const INTERVAL_PAUSES_MIN = 8
/** The minimum gap while output waits, in pauses. The writer is paused for at most a third. */
const OUTPUT_INTERVAL_PAUSES_MIN = 2
/** The number of recent pauses whose median is used, so that outliers have no effect. */
const PAUSES = 7

/**
 * Creates a pacer.
 * @throws {RangeError} starting with the name of the invalid setting
 */
export function createPacer(init: PacerInit = {}): Pacer {
  checkType('init', init, 'object')
  checkReleasedOptions('createPacer', init, {
    bufferBytes: 'number?',
    throttle: 'object?',
    emergencyPause: 'boolean?',
    outputCommit: 'string?',
    intervalMs: 'number?',
    outputIntervalMs: 'number?',
    outputPausesMin: 'number?',
    outputIntervalMsMax: 'number?',
  })
  checkThrottle(init.throttle ?? {})
  for (const name of [
    'bufferBytes',
    'intervalMs',
    'outputIntervalMs',
    'outputPausesMin',
    'outputIntervalMsMax',
  ] as const) {
    const value = init[name]
    if (value === undefined || (value > 0 && value < Infinity)) continue
    throw new RangeError(`${name} must be more than 0, got ${value}`)
  }
  return new CheckpointPacer(init)
}

class CheckpointPacer implements Pacer {
  readonly #init: PacerInit
  readonly #latency = new LatencySwitch()
  readonly #overflow = new Overflow()
  #backlogBytes = 0
  #pausesMs: readonly number[] = []
  #startedAt: MonotonicMs = -Infinity
  #endedAt: MonotonicMs = -Infinity
  #pacing: Pacing

  constructor(init: PacerInit) {
    this.#init = init
    this.#pacing = this.#decide()
  }

  get pacing(): Pacing {
    return this.#pacing
  }

  get bufferBytes(): number {
    const { bufferBytes = BUFFER_BYTES } = this.#init
    return bufferBytes * LATENCY_PROFILES[this.#latency.current].bufferFactor
  }

  step(input: PacerInput, now: MonotonicMs): Pacing {
    checkType('input', input, 'object')
    // Releases did not read the time of the other inputs.
    if (now !== undefined || input.type === 'round-trip') checkType('now', now, 'number')
    switch (input.type) {
      case 'backlog':
        checkType('bytes', input.bytes, 'number')
        this.#backlogBytes = input.bytes
        break
      case 'checkpoint': {
        checkFields('input', input, { startedAt: 'number', pauseMs: 'number' })
        const { startedAt, pauseMs } = input
        this.#pausesMs = [...this.#pausesMs, pauseMs].slice(-PAUSES)
        this.#startedAt = startedAt
        this.#endedAt = startedAt + pauseMs
        break
      }
      case 'round-trip':
        checkType('ms', input.ms, 'number')
        this.#latency.step(input.ms, now)
        break
      default:
        throw new TypeError('type must be backlog, checkpoint or round-trip')
    }
    this.#pacing = this.#decide()
    return this.#pacing
  }

  checkpointAt(isOutputHeld: boolean): MonotonicMs {
    checkReleasedOptions('checkpointAt', { isOutputHeld }, { isOutputHeld: 'boolean?' })
    // Only checkpoints free the buffer, and they cost a paused writer nothing.
    if (this.#pacing.state === 'paused') return this.#endedAt
    const regularAt = this.#startedAt + this.#pacing.intervalMs
    if (!isOutputHeld) return regularAt
    const { outputIntervalMs = OUTPUT_INTERVAL_MS } = this.#init
    const { outputPausesMin = OUTPUT_INTERVAL_PAUSES_MIN, outputIntervalMsMax = Infinity } =
      this.#init
    const limitMs = Math.max(outputIntervalMsMax, OUTPUT_INTERVAL_PAUSES_MIN * this.#pauseMs)
    const restMs = Math.max(outputIntervalMs, Math.min(outputPausesMin * this.#pauseMs, limitMs))
    return Math.min(regularAt, this.#endedAt + restMs)
  }

  /** The median of the recent pauses (the lower one for an even count). */
  get #pauseMs(): number {
    const sorted = [...this.#pausesMs].sort((one, other) => one - other)
    return sorted[(sorted.length - 1) >> 1] ?? 0
  }

  #decide(): Pacing {
    const name = this.#latency.current
    const profile = LATENCY_PROFILES[name]
    const { throttle, outputCommit = 'strict' } = this.#init
    const { emergencyPause = profile.emergencyPause, intervalMs = profile.intervalMs } = this.#init
    const level = this.#backlogBytes / this.bufferBytes
    const { threshold, curve } = profile
    return {
      level,
      intensity: intensityAt(level, { threshold, curve, max: THROTTLE_MAX, ...throttle }),
      state: this.#overflow.step(level, { emergencyPause, outputCommit }),
      profile: name,
      intervalMs: Math.max(intervalMs, INTERVAL_PAUSES_MIN * this.#pauseMs),
    }
  }
}
