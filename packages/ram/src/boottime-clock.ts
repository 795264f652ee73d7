import type { Clock } from '@mycelium/interface'
import { createClockOver } from '@mycelium/interface/system'
import { loadAddon } from './addon.ts'

/** The machine's CLOCK_BOOTTIME, which goes on in suspend. @throws `ERR_RAM_NO_ADDON` */
export function createBoottimeClock(): Clock {
  const addon = loadAddon()
  return createClockOver(() => addon.boottimeMs())
}
