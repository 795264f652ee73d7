import { readFileSync } from 'node:fs'

/** It leaves a thread a fourteenth of the daemon's weight: see sched(7). */
const LOWERED = 12

/**
 * Returns the nice value for the threads that run users' code. It is above 0 only in a CPU cgroup
 * whose name begins with `mycelium`, such as that of the service. Elsewhere those threads would
 * yield to all other programs of the machine.
 *
 * @param groups - the content of /proc/self/cgroup
 */
export function guestNice(groups: string = readGroups()): number {
  // A line has the form ID:CONTROLLERS:PATH. Version 2 has the ID 0, and lists no controllers.
  const line = /^\d+:(?:.*,)?cpu(?:,.*?)?:(.*)$/m.exec(groups) ?? /^0::(.*)$/m.exec(groups)
  return /\/mycelium[^/]*$/.test(line?.[1] ?? '') ? LOWERED : 0
}

function readGroups(): string {
  try {
    return readFileSync('/proc/self/cgroup', 'utf8')
  } catch {
    return '' // The system has no cgroups.
  }
}
