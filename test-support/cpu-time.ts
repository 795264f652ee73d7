/** Measures the CPU time of processes, in seconds. */
import { readFileSync } from 'node:fs'

/** `USER_HZ`, the unit in which Linux reports a process's CPU time (proc(5)). */
const TICKS_PER_SECOND = 100

/** Returns the user and system time that this process has used. */
export function ownCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/**
 * Returns the CPU time of another process, including exited threads, to a hundredth of a second.
 */
export function cpuSecondsOf(pid: number): number {
  return secondsAt(pid, 14)
}

/** Returns the CPU time of all children that this process has waited for. */
export function childrenCpuSeconds(): number {
  return secondsAt(process.pid, 16)
}

/** Returns the sum of a user time in a process's `stat` and the system time that follows it. */
function secondsAt(pid: number, field: number): number {
  const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
  // The first field after the name is the third.
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[field - 3]) + Number(fields[field - 2])) / TICKS_PER_SECOND
}
