import { readFileSync } from 'node:fs'

/** Returns the kernel's boot id. Processes that read the same id share one CLOCK_BOOTTIME. */
export function readBootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
}
