/**
 * Keeps an overloaded machine in control of its guests. Every lease depends on one thread of the
 * daemon, and every standby on one thread of a host process. With equal priorities, those would get
 * ever less CPU time as guests are added (ADR 150).
 */
import { readdirSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

/** The difference in nice values from a daemon to its hosts, and from a host to its vCPUs. */
export const NICE_STEP = 6

/** Gives threads about a quarter of the weight of the calling one. That needs no privilege. */
export function lowerPriority(threads: readonly number[]): void {
  const nice = Math.min(getPriority() + NICE_STEP, constants.priority.PRIORITY_LOW)
  for (const thread of threads) {
    try {
      setPriority(thread, nice)
    } catch {
      // The thread has ended, or its priority is lower already.
    }
  }
}

/** Lowers the priority of this process. Its later threads and children inherit that. */
export function lowerOwnPriority(): void {
  lowerPriority(readdirSync('/proc/self/task').map(Number))
}
