/** Replication settings that adapt to a peer's round-trip time. */
import type { MonotonicMs } from '@mycelium/interface'
import type { ThrottleCurve } from './throttle.ts'

/** The class of a round-trip time: below 10 ms (LAN), below 100 ms, or more (WAN). */
export type LatencyClass = 'low' | 'medium' | 'high'

/** The default settings for one latency class. */
export interface LatencyProfile {
  /** The factor applied to the configured buffer. A slower link has more data in flight. */
  readonly bufferFactor: number
  /** See `ThrottleConfig`. */
  readonly threshold: number
  readonly curve: ThrottleCurve
  /** The checkpoint interval, if the pauses are short enough to allow it. */
  readonly intervalMs: number
  readonly emergencyPause: boolean
  readonly compression: 'off' | 'adaptive' | 'on'
  /** The heartbeat interval, for statistics only. This and the fields below configure channels. */
  readonly heartbeatMs: number
  /** The size of one stripe. */
  readonly chunkBytes: number
  /** The number of stripes in flight. */
  readonly parallelChunks: number
  /** How an unreachable peer is retried. `circuit-breaker` retries at once. */
  readonly retry: 'circuit-breaker' | 'backoff' | 'jittered-backoff'
}

const MEBIBYTE = 2 ** 20

export const LATENCY_PROFILES: Readonly<Record<LatencyClass, LatencyProfile>> = {
  low: {
    bufferFactor: 0.5,
    threshold: 0.6,
    curve: { type: 'linear' },
    intervalMs: 5,
    emergencyPause: true,
    compression: 'off',
    heartbeatMs: 1_000,
    chunkBytes: 4 * MEBIBYTE,
    parallelChunks: 16,
    retry: 'circuit-breaker',
  },
  medium: {
    bufferFactor: 1,
    threshold: 0.7,
    curve: { type: 'exponential', exponent: 2 },
    intervalMs: 25,
    emergencyPause: true,
    compression: 'adaptive',
    heartbeatMs: 2_000,
    chunkBytes: 16 * MEBIBYTE,
    parallelChunks: 12,
    retry: 'backoff',
  },
  high: {
    bufferFactor: 3,
    threshold: 0.8,
    curve: { type: 'exponential', exponent: 3 },
    intervalMs: 100,
    emergencyPause: false,
    compression: 'on',
    heartbeatMs: 5_000,
    chunkBytes: 64 * MEBIBYTE,
    parallelChunks: 8,
    retry: 'jittered-backoff',
  },
}

const CLASSES = ['low', 'medium', 'high'] as const
/** The round-trip times at which `medium` and `high` begin. */
const BOUNDS_MS = [10, 100] as const

/**
 * A peer moves to a faster class only below this fraction of the bound. With a lower value, a peer
 * near the bound switches less often; with a higher one, a faster link is recognized sooner.
 */
const HYSTERESIS_FACTOR = 0.8
/** How long all samples must indicate another class, so that brief queueing changes nothing. */
const SWITCH_DELAY_MS = 2_000

/** Tracks the latency class of one peer, with hysteresis. */
export class LatencySwitch {
  #current: LatencyClass | undefined
  /** The time since which every sample has indicated another class. */
  #differsSince: MonotonicMs | undefined

  /** The current class. It is `medium` before the first sample. */
  get current(): LatencyClass {
    return this.#current ?? 'medium'
  }

  /**
   * Adds a sample and returns the class.
   * @param roundTripMs - the recent mean round-trip time
   */
  step(roundTripMs: number, now: MonotonicMs): LatencyClass {
    const found = this.#classOf(roundTripMs)
    if (found === this.#current) {
      this.#differsSince = undefined
      return found
    }
    this.#differsSince ??= now
    // The first sample takes effect at once.
    if (this.#current !== undefined && now < this.#differsSince + SWITCH_DELAY_MS)
      return this.#current
    this.#current = found
    this.#differsSince = undefined
    return found
  }

  #classOf(roundTripMs: number): LatencyClass {
    const index = this.#current === undefined ? 0 : CLASSES.indexOf(this.#current)
    const reached = BOUNDS_MS.filter(
      (bound, below) => roundTripMs >= (index > below ? bound * HYSTERESIS_FACTOR : bound),
    )
    return CLASSES[reached.length] ?? 'high'
  }
}
