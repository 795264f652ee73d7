import { readFileSync } from 'node:fs'

/** Names this machine since its last start: whoever reads the same has the same CLOCK_BOOTTIME. */
export function readBootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
}
