/** Turns the kernel's CPU counters into the averages of the last minute. */
import type { MonotonicMs } from '@mycelium/interface'
import type { MachineLoad } from './machine-load.ts'

/** The shortest time over which CPU time is averaged. */
const AVERAGE_MS = 60_000
/** The shortest time between two readings. */
export const READING_MS = 15_000

export interface GuestCounters {
  /** A text that changes with its processes and its role. */
  readonly identity: string
  readonly usedMs: number
  /** How long its vCPUs were ready to run, but had no CPU. */
  readonly waitedMs: number
}

export interface CpuReading {
  readonly at: MonotonicMs
  /** The ticks of all CPUs that guests may use, and those of them that were not idle. */
  readonly allTicks: number
  readonly busyTicks: number
  /** The counters of each host process with its QEMU, by the name of its VM. */
  readonly guests: ReadonlyMap<string, GuestCounters>
}

export class CpuMeter {
  /** The oldest is the latest one that is a full average before the newest. */
  readonly #readings: CpuReading[] = []

  isDue(now: MonotonicMs): boolean {
    return now >= (this.#readings.at(-1)?.at ?? -Infinity) + READING_MS
  }

  add(reading: CpuReading): void {
    this.#readings.push(reading)
    while ((this.#readings[1]?.at ?? Infinity) <= reading.at - AVERAGE_MS) this.#readings.shift()
  }

  /** Returns `GuestLoad.wantedMilliCores` of a guest that has this identity now. */
  ofGuest(name: string, identity: string): number | undefined {
    const rates = this.#ratesOf(name, identity)
    return rates && Math.round(rates.used + rates.waited)
  }

  /** @param identities - those of the machine's guests now, by name */
  ofMachine(
    cores: number,
    identities: ReadonlyMap<string, string>,
  ): Pick<MachineLoad, 'usedMilliCores' | 'wantedMilliCores'> {
    const { first, last } = this.#ends() ?? {}
    if (first === undefined || last === undefined) return {}
    const share = (last.busyTicks - first.busyTicks) / Math.max(1, last.allTicks - first.allTicks)
    const usedMilliCores = Math.round(1_000 * cores * Math.min(1, Math.max(0, share)))
    const rates = [...identities].map(([name, identity]) => this.#ratesOf(name, identity))
    const hasOthers = this.#readings.some(({ guests }) => guests.size !== identities.size)
    if (hasOthers || rates.includes(undefined)) return { usedMilliCores }
    const waited = rates.reduce((sum, one) => sum + (one?.waited ?? 0), 0)
    return { usedMilliCores, wantedMilliCores: usedMilliCores + Math.round(waited) }
  }

  #ends(): { readonly first: CpuReading; readonly last: CpuReading } | undefined {
    const [first, last] = [this.#readings[0], this.#readings.at(-1)]
    return first && last && last.at - first.at >= AVERAGE_MS ? { first, last } : undefined
  }

  #ratesOf(name: string, identity: string): { used: number; waited: number } | undefined {
    const ends = this.#ends()
    const isSame = this.#readings.every(({ guests }) => guests.get(name)?.identity === identity)
    if (ends === undefined || !isSame) return undefined
    const { first, last } = ends
    const rateOf = (counter: 'usedMs' | 'waitedMs'): number => {
      const ms = last.guests.get(name)![counter] - first.guests.get(name)![counter]
      return (1_000 * Math.max(0, ms)) / (last.at - first.at)
    }
    return { used: rateOf('usedMs'), waited: rateOf('waitedMs') }
  }
}
