/**
 * Keeps an overloaded machine in control of its guests. Every lease depends on one thread of the
 * daemon, and every standby on one thread of a host process. With equal priorities, those would get
 * ever less CPU time as guests are added (ADR 150).
 */
import { readdirSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { guestNice } from '@mycelium/interface/system'

/** Ranks this process between the daemon and the guests. Later threads and children inherit it. */
export function lowerHostPriority(): void {
  lower(readdirSync('/proc/self/task').map(Number), Math.floor(guestNice() / 2))
}

export function lowerGuestPriority(vcpuThreads: readonly number[]): void {
  lower(vcpuThreads, guestNice())
}

function lower(threads: readonly number[], nice: number): void {
  for (const thread of threads) {
    try {
      setPriority(thread, Math.max(nice, getPriority(thread)))
    } catch {
      // The thread has ended.
    }
  }
}
