/** Processor time of processes, in seconds. */
import { readFileSync } from 'node:fs'

/** `USER_HZ`, in which Linux tells the CPU time of a process (proc(5)). */
const TICKS_PER_SECOND = 100

/** Of this process so far, user and system. */
export function ownCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** Of another process so far, threads that ended included, to a hundredth of a second. */
export function cpuSecondsOf(pid: number): number {
  const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
  const [, ...fields] = line.slice(line.lastIndexOf(')') + 1).split(' ')
  // utime and stime are the 14th and 15th field; the first after the name is the third.
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}
