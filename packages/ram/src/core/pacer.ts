/**
 * Paces a writer and its checkpoints by what backups can take: how much it is slowed down, when it
 * must stand still, and when the next checkpoint is due. Pure.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { LATENCY_PROFILES, type LatencyClass, LatencySwitch } from './latency-profile.ts'
import { Overflow, type OverflowConfig, type OverflowState } from './overflow.ts'
import { checkThrottle, type ThrottleConfig, throttleIntensity } from './throttle.ts'

/** What is not given is that of the latency profile, and changes with it. */
export interface PacerInit extends Partial<OverflowConfig> {
  /**
   * What may wait for the backups, before the factor of the profile. More: longer bursts pass
   * unhindered. Less: backups are never far behind, nor is output.
   *
   * @default 1 GiB
   */
  readonly bufferBytes?: number
  /** @default `max`: 0.9 */
  readonly throttle?: Partial<ThrottleConfig>
  /**
   * From the beginning of a checkpoint to that of the next. Shorter: less is lost. Longer: whoever
   * writes stands still less often. Never below 8 times the measured pause.
   */
  readonly intervalMs?: number
  /**
   * While output waits for a checkpoint: from the end of the last one to the next, instead of
   * `intervalMs` if that is later. Shorter: output waits less. Longer: a writer that always has
   * output is left alone for longer.
   *
   * @default 5
   */
  readonly outputIntervalMs?: number
  /** That time is at least so many times the measured pause. @default 2 */
  readonly outputPausesMin?: number
}

export type PacerInput =
  /** Bytes that not every backup holds: of the checkpoint on its way, and written since. */
  | { readonly type: 'backlog'; readonly bytes: number }
  /** A checkpoint was taken, for which whoever writes stood still. */
  | { readonly type: 'checkpoint'; readonly startedAt: MonotonicMs; readonly pauseMs: number }
  /** Mean round trip of the peer that is farthest away. */
  | { readonly type: 'round-trip'; readonly ms: number }

/** What holds at the moment. */
export interface Pacing {
  /** Backlog as a part of the buffer; above 1 it is more than full. */
  readonly level: number
  /** Part of the time in which nothing shall be written, 0 to 1. */
  readonly intensity: number
  readonly state: OverflowState
  readonly profile: LatencyClass
  /** From checkpoint to checkpoint, while no output waits. */
  readonly intervalMs: number
}

export interface Pacer {
  readonly pacing: Pacing
  /** What may wait for the backups, with the factor of the profile. */
  readonly bufferBytes: number
  /** @returns what holds from now on */
  step(input: PacerInput, now: MonotonicMs): Pacing
  /** When the next checkpoint is due. @param isOutputHeld - output waits that is in none yet */
  checkpointAt(isOutputHeld: boolean): MonotonicMs
}

const BUFFER_BYTES = 2 ** 30
const THROTTLE_MAX = 0.9
const OUTPUT_INTERVAL_MS = 5
/** So that a writer stands still for at most an eighth of its time... */
const INTERVAL_PAUSES_MIN = 8
/** ... and for a third while output waits. */
const OUTPUT_INTERVAL_PAUSES_MIN = 2
/** Last pauses whose median counts: a few that something else made longer change nothing. */
const PAUSES = 7

/** @throws {RangeError} that begins with the name of what is wrong */
export function createPacer(init: PacerInit = {}): Pacer {
  checkThrottle(init.throttle ?? {})
  for (const name of [
    'bufferBytes',
    'intervalMs',
    'outputIntervalMs',
    'outputPausesMin',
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
    switch (input.type) {
      case 'backlog':
        this.#backlogBytes = input.bytes
        break
      case 'checkpoint': {
        const { startedAt, pauseMs } = input
        this.#pausesMs = [...this.#pausesMs, pauseMs].slice(-PAUSES)
        this.#startedAt = startedAt
        this.#endedAt = startedAt + pauseMs
        break
      }
      case 'round-trip':
        this.#latency.step(input.ms, now)
        break
    }
    this.#pacing = this.#decide()
    return this.#pacing
  }

  checkpointAt(isOutputHeld: boolean): MonotonicMs {
    // Only checkpoints make room again, and nobody is disturbed by them.
    if (this.#pacing.state === 'paused') return this.#endedAt
    const regularAt = this.#startedAt + this.#pacing.intervalMs
    if (!isOutputHeld) return regularAt
    const { outputIntervalMs = OUTPUT_INTERVAL_MS } = this.#init
    const { outputPausesMin = OUTPUT_INTERVAL_PAUSES_MIN } = this.#init
    const restMs = Math.max(outputIntervalMs, outputPausesMin * this.#pauseMs)
    return Math.min(regularAt, this.#endedAt + restMs)
  }

  /** As measured; of two in the middle the shorter. */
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
      intensity: throttleIntensity(level, { threshold, curve, max: THROTTLE_MAX, ...throttle }),
      state: this.#overflow.step(level, { emergencyPause, outputCommit }),
      profile: name,
      intervalMs: Math.max(intervalMs, INTERVAL_PAUSES_MIN * this.#pauseMs),
    }
  }
}
