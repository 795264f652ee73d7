/** What a machine reports of its load. CPU time is in thousandths of a core, over a minute. */
import type { NodeId } from '@mycelium/interface'
import type { HostCandidate } from '../placement/plan-vm-hosts.ts'
import { keptBeside, KEPT_MEBIBYTES } from '../memory/vm-memory.ts'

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

/** The fields of a host that say how much memory it has left. */
export type Room = Pick<HostCandidate, 'freeMebibytes' | 'keptMebibytes'>

/** Returns the used share of a machine's CPU time or memory, whichever is larger. */
export function usedShareOf(load: MachineLoad | undefined): number | undefined {
  if (load?.usedMilliCores === undefined) return undefined
  const { cores, usedMilliCores, memoryMebibytes, usedMebibytes } = load
  return Math.max(usedMilliCores / (1_000 * cores), usedMebibytes / memoryMebibytes)
}

/** Returns the MiB that a machine's guests use, and those that all its other programs use. */
export function memoryUseOf(load: MachineLoad): { guests: number; others: number } {
  const guests = load.guests.reduce((sum, { usedMebibytes }) => sum + usedMebibytes, 0)
  return { guests, others: Math.max(0, load.usedMebibytes - guests) }
}

/**
 * Adds its load to a host. Where a size is guessed, other programs reduce the free memory, or the
 * machine would be short at once. Elsewhere only reservations count, as in earlier releases.
 */
export function withLoad<Host extends Room>(host: Host, load: MachineLoad | undefined): Host {
  const loaded = { ...host, usedShare: usedShareOf(load) }
  const othersMebibytes = load ? memoryUseOf(load).others : 0
  const needed = keptBeside(othersMebibytes)
  const { freeMebibytes, keptMebibytes = needed } = host
  if (freeMebibytes === undefined || needed === KEPT_MEBIBYTES) return loaded
  return { ...loaded, freeMebibytes: freeMebibytes + keptMebibytes - needed, othersMebibytes }
}
