/** How much memory the hosts of a VM need. */
import type { NodeId } from '@mycelium/interface'

/** `active`: runs the guest. `backup`: holds a copy with which it can go on. */
export type HostRole = 'active' | 'backup'

export interface GuestSize {
  readonly memoryMebibytes: number
  /** Absent: `memory`. */
  readonly survive?: 'memory' | 'disk' | 'restart' | undefined
}

/** A VM that hosts have already. */
export interface HostedVm extends GuestSize {
  /** The first boots it. */
  readonly hosts: readonly NodeId[]
  /** Runs it now. */
  readonly active?: NodeId
}

/**
 * Pages on their way are kept aside, each once: never more than the guest has. At so many the guest
 * stands still until the backups have caught up (`bufferBytes` of the pacer in `@mycelium/ram`, 1
 * GiB; half of it where round trips take less than 10 ms). Without that pause, which is off over
 * links of 100 ms and more, a large guest that writes all of its memory may need more than this.
 */
export const STAGING_MEBIBYTES_MAX = 1_024

/** Of the guest's memory: who runs it has copies of a fifth of it too (`copiedPart` there). */
const FIFTHS: Readonly<Record<HostRole, number>> = { active: 6, backup: 5 }

/** What a host needs for a guest of this size, in MiB. QEMU itself takes little beside it. */
export function memoryNeeded(guestMebibytes: number, role: HostRole): number {
  const pages = Math.ceil((FIFTHS[role] * guestMebibytes) / 5)
  return pages + Math.min(guestMebibytes, STAGING_MEBIBYTES_MAX)
}

/** In MiB. Where its memory does not survive, each host keeps the room to boot it. */
export function memoryFor(
  { memoryMebibytes, survive = 'memory' }: GuestSize,
  role: HostRole,
): number {
  return survive === 'memory' ? memoryNeeded(memoryMebibytes, role) : memoryMebibytes
}

/** The largest guest for which there is room: the inverse of {@link memoryNeeded}. */
export function largestGuest(freeMebibytes: number, role: HostRole): number {
  const small = Math.floor((5 * freeMebibytes) / (FIFTHS[role] + 5))
  if (small < STAGING_MEBIBYTES_MAX) return small
  return Math.floor((5 * (freeMebibytes - STAGING_MEBIBYTES_MAX)) / FIFTHS[role])
}

/** What a node keeps for VMs, in MiB: also for those that are stopped, so that they can start. */
export function memoryTaken(node: NodeId, vms: readonly HostedVm[]): number {
  return vms.reduce((sum, { hosts, active = hosts[0], ...guest }) => {
    if (node === active) return sum + memoryFor(guest, 'active')
    return hosts.includes(node) ? sum + memoryFor(guest, 'backup') : sum
  }, 0)
}
