import { createSystemClock } from '@mycelium/fabric'
import type { Clock, Logger, MonotonicMs } from '@mycelium/interface'
import { createBoottimeClock } from '@mycelium/ram'

/**
 * The longest time that a timer waits before it reads the clock again. System timers pause during
 * suspend, but the clock does not. A longer interval detects expiry later after a resume. A shorter
 * one causes more wake-ups, one per pending timer.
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

/**
 * @internal Wraps a clock so that timers that expired during suspend fire soon after the resume.
 */
export function rechecking(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    unixMs: () => clock.unixMs(),
    schedule: (at: MonotonicMs, callback) => {
      let cancel = (): void => {}
      const arm = (): void => {
        const next = Math.min(at, clock.now() + RECHECK_MS)
        cancel = clock.schedule(next, () => (next < at && clock.now() < at ? arm() : callback()))
      }
      arm()
      return () => cancel()
    },
  }
}
