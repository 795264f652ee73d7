/** What an idle process may use: a rate per second, and a burst above it. */
interface Allowance {
  readonly perSecond: number
  readonly burst: number
}

/**
 * The CPU time in ms. Heartbeats take up to 7 % of a slow core, and a new peer half a second. With
 * a larger burst, real work runs unoptimized for longer.
 */
const CPU: Allowance = { perSecond: 100, burst: 1_000 }
/**
 * The I/O events, of which heartbeats cause about 100 a second. A stream of requests shows here
 * sooner than in the CPU time, on a machine of any speed.
 */
const EVENTS: Allowance = { perSecond: 400, burst: 1_500 }
/** The extra CPU time allowed for startup, and the time at which startup counts as finished. */
const START = { usedMs: 1_500, nowMs: 5_000 } as const
/** The share of one CPU above which a daemon is under load. Heartbeats stay well below it. */
const LOAD_SHARE = 0.15
/** The mean share below which a process is quiet. Sixteen guests take 0.15 of a slow core. */
const QUIET_SHARE = 0.3

/** The totals since the process started. */
export interface Reading {
  readonly nowMs: number
  /** The CPU time used. */
  readonly usedMs: number
  /** The I/O events that the event loop has handled. */
  readonly events: number
}

/** Returns whether the process was under load between two readings. Startup is not load. */
export const isLoaded = ({ from, to }: Record<'from' | 'to', Reading>): boolean =>
  from.nowMs >= START.nowMs && to.usedMs - from.usedMs > (to.nowMs - from.nowMs) * LOAD_SHARE

/** Returns whether the process was quiet on average. Single seconds may have been under load. */
export const isQuiet = ({ from, to }: Record<'from' | 'to', Reading>): boolean =>
  to.usedMs - from.usedMs < (to.nowMs - from.nowMs) * QUIET_SHARE

/** Detects whether the process is busy, using leaky buckets of CPU time and of I/O events. */
export class BusyMeter {
  #last: Reading = { nowMs: 0, usedMs: 0, events: 0 }
  #levelMs = 0
  #levelEvents = 0

  isBusy(reading: Reading): boolean {
    const last = this.#last
    this.#last = reading
    const leak = (level: number, { perSecond }: Allowance): number =>
      Math.max(0, level - (perSecond * (reading.nowMs - last.nowMs)) / 1_000)
    this.#levelEvents = leak(this.#levelEvents + reading.events - last.events, EVENTS)
    if (this.#levelEvents > EVENTS.burst) return true
    if (last.nowMs < START.nowMs) return reading.usedMs > START.usedMs + CPU.burst
    this.#levelMs = leak(this.#levelMs + reading.usedMs - last.usedMs, CPU)
    return this.#levelMs > CPU.burst
  }
}
