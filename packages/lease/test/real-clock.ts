import type { Clock } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'

/** Real time for tests; they sleep through no suspend, so it need not be CLOCK_BOOTTIME. */
export const clock: Clock = createSystemClock()
