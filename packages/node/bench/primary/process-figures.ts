/** Reads process statistics from proc(5). */
import { readFileSync } from 'node:fs'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import type { Member } from './contender.ts'

/** Returns the total user and system CPU time of the members since they started. */
export function processorMs(members: readonly Member[]): number {
  return members.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0) * 1_000
}

/** Returns each member's current and peak resident memory, in megabytes. */
export function memoryMegabytes(members: readonly Member[]): {
  readonly resident: readonly number[]
  readonly peak: readonly number[]
} {
  const read = (field: string): number[] =>
    members.map(({ pid }) => {
      const status = readFileSync(`/proc/${pid}/status`, 'utf8')
      const [, kibibytes] = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status) ?? []
      return (Number(kibibytes) * 1_024) / 1e6
    })
  return { resident: read('VmRSS'), peak: read('VmHWM') }
}
