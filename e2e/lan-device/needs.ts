import { existsSync } from 'node:fs'

/** Debian's programs that the devices of the test LAN run. */
export const COPIED_PROGRAMS: readonly string[] = [
  '/usr/sbin/avahi-daemon',
  '/usr/sbin/dnsmasq',
  '/usr/bin/upnpc',
]

const missing = [...COPIED_PROGRAMS, '/bin/busybox'].find((path) => !existsSync(path))

/** A suffix for the name of a skipped test, or an empty string if all programs are installed. */
export const NO_DISCOVERY: string = missing ? ` (not tried: ${missing} is not installed)` : ''
