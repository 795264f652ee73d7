/** What a machine reports of its load. CPU time is in thousandths of a core, over a minute. */
import type { NodeId } from '@mycelium/interface'
import { FREE_MEBIBYTES_MIN, KEPT_MEBIBYTES } from './vm-memory.ts'

/** What one host process and its QEMU take of their machine. */
export interface GuestLoad {
  readonly name: string
  /** False for a standby. */
  readonly isActive: boolean
  /** The memory of the guest and of both processes, without files that others can share. */
  readonly usedMebibytes: number
  /**
   * The CPU time that they used, plus the time for which the guest waited for a CPU. It is absent
   * for a minute after they have started or changed their role.
   */
  readonly wantedMilliCores?: number | undefined
}

export interface MachineLoad {
  readonly cores: number
  readonly memoryMebibytes: number
  /** The memory that all its programs use, without the caches that its kernel can drop. */
  readonly usedMebibytes: number
  /** The CPU time that all its programs used. It is absent in the daemon's first minute. */
  readonly usedMilliCores?: number | undefined
  /**
   * That time plus the waits of its guests, so it can exceed the cores. It is absent for a minute
   * after a guest has come, gone or changed its role, because it would describe the past.
   */
  readonly wantedMilliCores?: number | undefined
  readonly guests: readonly GuestLoad[]
}

/** The reports by machine. One that runs an older release, or has not answered, has none. */
export type Loads = ReadonlyMap<NodeId, MachineLoad>

/** Returns the used share of a machine's CPU time or memory, whichever is larger. */
export function usedShareOf(load: MachineLoad | undefined): number | undefined {
  if (load?.usedMilliCores === undefined) return undefined
  const { cores, usedMilliCores, memoryMebibytes, usedMebibytes } = load
  return Math.max(usedMilliCores / (1_000 * cores), usedMebibytes / memoryMebibytes)
}

/** Returns the MiB that a machine's other programs use, beyond what it keeps for them anyway. */
export function foreignMemoryOf(load: MachineLoad | undefined): number {
  const ofGuests = load?.guests.reduce((sum, { usedMebibytes }) => sum + usedMebibytes, 0) ?? 0
  return Math.max(0, (load?.usedMebibytes ?? 0) - ofGuests + FREE_MEBIBYTES_MIN - KEPT_MEBIBYTES)
}
