import type { Clock, MonotonicMs } from './base.ts'
import { createUptimeReader } from './uptime.ts'

/** The maximum delay of `setTimeout`. A longer one would fire immediately. */
const TIMEOUT_MS_MAX: number = 2 ** 31 - 1
/** Linux reports its uptime in hundredths of a second. */
const UPTIME_STEP_MS = 10

/**
 * Creates a {@link Clock} based on `performance.now()`. It pauses during suspend, which is
 * acceptable for handshakes, sessions and retries. Pending timers keep the process alive.
 */
export function createSystemClock(): Clock {
  return createClockOver(() => performance.now())
}

/**
 * Creates a clock of the time since boot, including suspend, during which leases must expire. On
 * Linux it is at most 25 ms behind CLOCK_BOOTTIME, without native code.
 *
 * @param uptimeSeconds - called at most once per millisecond
 */
export function createUptimeClock(uptimeSeconds: () => number = createUptimeReader()): Clock {
  let offsetMs = -Infinity
  let askedAt: number | undefined
  return createClockOver(() => {
    // The wall clock advances during suspend.
    const unixMs = Date.now()
    if (unixMs !== askedAt) {
      askedAt = unixMs
      const foundMs = uptimeSeconds() * 1_000 - performance.now()
      if (foundMs > offsetMs + UPTIME_STEP_MS) offsetMs = foundMs
    }
    return performance.now() + offsetMs
  })
}

/** Creates a clock that reads the time from `now` and uses Node's timers. */
export function createClockOver(now: () => MonotonicMs): Clock {
  return {
    now,
    unixMs: () => Date.now(),
    schedule(at, callback) {
      if (Number.isNaN(at)) throw new RangeError('at must be a time, got NaN')
      let timer: NodeJS.Timeout | undefined
      const arm = (): void => {
        // Node truncates delays to milliseconds and may fire early, so round up and check again.
        const wait = Math.min(Math.max(0, Math.ceil(at - now())), TIMEOUT_MS_MAX)
        timer = setTimeout(() => (now() < at ? arm() : callback()), wait)
      }
      arm()
      return () => clearTimeout(timer)
    },
  }
}
