import type { Clock } from '@mycelium/interface'
import { createClockOver } from '@mycelium/interface/system'
import { loadAddon } from './addon.ts'

/**
 * Creates a clock over CLOCK_BOOTTIME, which includes time in suspend.
 * @throws `ERR_RAM_NO_ADDON`
 */
export function createBoottimeClock(): Clock {
  const addon = loadAddon()
  return createClockOver(() => addon.boottimeMs())
}
