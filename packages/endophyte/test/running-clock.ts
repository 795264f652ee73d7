import type { Clock } from '@mycelium/interface'
import { createClockOver } from '@mycelium/interface/system'
import { createBoottimeClock } from '@mycelium/ram'

/** The most time that passes between two readings. An idle process reads it five times as often. */
const STEP_MS_MAX = 100

/**
 * Creates a real clock that stands still while this process does not run. All hosts of a test and
 * their lease server share the process, so its stall on a busy machine would otherwise expire every
 * lease and channel at once.
 */
export function createRunningClock(): Clock & Disposable {
  const real = createBoottimeClock()
  let readAt = real.now()
  let stalledMs = 0
  const now = (): number => {
    const at = real.now()
    stalledMs += Math.max(0, at - readAt - STEP_MS_MAX)
    readAt = at
    return at - stalledMs
  }
  const timer = setInterval(now, STEP_MS_MAX / 5)
  return { ...createClockOver(now), [Symbol.dispose]: () => clearInterval(timer) }
}
