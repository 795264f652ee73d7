import { createSystemClock } from '@mycelium/fabric'
import type { Clock, Logger, MonotonicMs } from '@mycelium/interface'
import { createBoottimeClock } from '@mycelium/ram'

/**
 * The longest time that a timer waits before it reads the clock again. System timers pause during
 * suspend, but the clock does not. A longer interval detects expiry later after a resume. A shorter
 * one causes more wake-ups.
 */
export const RECHECK_MS = 1_000

/**
 * Creates the clock of a daemon and its fencing leases. It uses CLOCK_BOOTTIME, so a lease expires
 * while its holder is suspended, just as it does for the grantor. Without the native addon it falls
 * back to a clock that pauses during suspend, and logs a warning.
 */
export function createDaemonClock({ logger }: { readonly logger: Logger }): Clock {
  try {
    return rechecking(createBoottimeClock())
  } catch (error) {
    const effect = 'after a suspend, this node may still use leases that others now hold'
    logger.log('warn', 'the clock pauses during suspend', { effect, error: String(error) })
    return createSystemClock()
  }
}

interface Timer {
  readonly at: MonotonicMs
  readonly callback: () => void
  cancel?: () => void
}

/**
 * @internal Wraps a clock so that timers that expired during suspend fire soon after the resume.
 * Distant timers share one system timer, and get their own when they are due before the next check.
 */
export function rechecking(clock: Clock): Clock {
  const distant = new Set<Timer>()
  let cancelCheck: (() => void) | undefined
  const checkLater = (): void => {
    cancelCheck ??= clock.schedule(clock.now() + RECHECK_MS, () => {
      cancelCheck = undefined
      const now = clock.now()
      const near = [...distant].filter(({ at }) => at <= now + RECHECK_MS)
      if (distant.size > near.length) checkLater()
      for (const timer of near.sort((one, other) => one.at - other.at)) {
        // An earlier callback may have cancelled it.
        if (!distant.delete(timer)) continue
        if (timer.at <= now) timer.callback()
        else timer.cancel = clock.schedule(timer.at, timer.callback)
      }
    })
  }
  return {
    now: () => clock.now(),
    unixMs: () => clock.unixMs(),
    schedule: (at, callback) => {
      // The inner clock refuses NaN.
      if (!(at > clock.now() + RECHECK_MS)) return clock.schedule(at, callback)
      const timer: Timer = { at, callback }
      distant.add(timer)
      checkLater()
      return () => {
        timer.cancel?.()
        if (!distant.delete(timer) || distant.size > 0) return
        // A pending system timer would keep the process alive.
        cancelCheck?.()
        cancelCheck = undefined
      }
    },
  }
}
