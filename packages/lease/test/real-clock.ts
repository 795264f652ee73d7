import type { Clock } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'

/** The real clock for tests. They never span a suspend, so it need not be CLOCK_BOOTTIME. */
export const clock: Clock = createSystemClock()
