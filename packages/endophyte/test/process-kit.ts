/** Helpers that inspect processes and wait for conditions in tests. */
import { readFileSync } from 'node:fs'
import { createBoottimeClock } from '@mycelium/ram'
import type { Clock, MonotonicMs } from '@mycelium/interface'

/** The time limit for one wait. It is far above what any test needs. */
const WAIT_MS_MAX = 20_000
const POLL_MS = 2

export const clock: Clock = createBoottimeClock()

export interface ProcessSample {
  /** The state: R, S, T (stopped), Z (dead but not reaped), or `gone` (reaped). */
  readonly state: string
  /** User and system time, in clock ticks. */
  readonly cpuTicks: number
}

export function sampleProcess(pid: number): ProcessSample {
  let line: string
  try {
    line = readFileSync(`/proc/${pid}/stat`, 'latin1')
  } catch {
    return { state: 'gone', cpuTicks: 0 }
  }
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ')
  return { state: fields[0] ?? '', cpuTicks: Number(fields[11]) + Number(fields[12]) }
}

/** Returns true if the process has exited, whether or not it has been reaped. */
export function isDead(pid: number): boolean {
  return ['gone', 'Z', 'X'].includes(sampleProcess(pid).state)
}

export function untilTime(at: MonotonicMs): Promise<void> {
  return new Promise((resolve) => clock.schedule(at, resolve))
}

/** Polls until `condition` holds. */
export async function until(
  condition: () => boolean,
  what: string,
  waitMsMax: number = WAIT_MS_MAX,
): Promise<void> {
  const giveUpAt = clock.now() + waitMsMax
  while (!condition()) {
    if (clock.now() > giveUpAt) throw new Error(`waited ${waitMsMax} ms in vain until ${what}`)
    await untilTime(clock.now() + POLL_MS)
  }
}
