/** Builds the reports of machines with two cores and 10,000 MiB. */
import type { NodeId } from '@mycelium/interface'
import type { Loads } from '../../../src/core/load/machine-load.ts'
import type { VmSketch } from '../placement/layout-kit.ts'

/** A standby takes a tenth of the CPU time of the active host, and as much memory. */
export interface BusyVm extends VmSketch {
  readonly cpu: number
  readonly memory?: number
}

/** @param others - what other programs take of each machine that reports its load */
export function loadsOf(
  others: Record<string, { readonly cpu?: number; readonly memory?: number }>,
  vms: readonly BusyVm[],
): Loads {
  const entries = Object.entries(others).map(([node, other]) => {
    const guests = vms
      .filter(({ hosts, isStopped }) => hosts.includes(node) && !isStopped)
      .map(({ name, hosts, cpu, memory = 100 }) => {
        const isActive = hosts.startsWith(node)
        return {
          name,
          isActive,
          usedMebibytes: memory,
          wantedMilliCores: isActive ? cpu : cpu / 10,
        }
      })
    const wantedMilliCores = guests.reduce((sum, one) => sum + one.wantedMilliCores, other.cpu ?? 0)
    const usedMebibytes = guests.reduce((sum, one) => sum + one.usedMebibytes, other.memory ?? 0)
    const load = { cores: 2, memoryMebibytes: 10_000, usedMebibytes, wantedMilliCores, guests }
    return [node as NodeId, load] as const
  })
  return new Map(entries)
}
