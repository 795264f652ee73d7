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
  const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
  const [, ...fields] = line.slice(line.lastIndexOf(')') + 1).split(' ')
  // utime and stime are the 14th and 15th field; the first after the name is the third.
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}
