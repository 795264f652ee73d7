/**
 * The silent faults of `drill health`. They always run in this order, and in that of {@link ROLES}.
 * A node reports some faults for minutes after their repair, and this order ensures that no trial
 * passes because of an earlier one's warning.
 */
export const HEALTH_FAULTS = {
  'replica-deleted': 'the replica of a volume is deleted',
  'disk-hung': 'the disk of the data directory hangs',
  'disk-full': 'the disk of the data directory is full',
  'disk-read-only': 'the disk of the data directory turns read-only',
  'disk-emptied': 'the files of the data directory are deleted',
  'witness-lost': 'the witness cannot be reached',
  'vm-disk-deleted': 'the disk of a VM is deleted',
  'qemu-hung': 'the QEMU of a VM hangs',
} as const

export type HealthFault = keyof typeof HEALTH_FAULTS

/**
 * Where a fault is injected. For a VM, the leader is the active host and the follower its standby.
 */
export const ROLES = { follower: 'a follower', leader: 'the leader' } as const

export type Role = keyof typeof ROLES

export interface HealthDrillInit {
  readonly faults: readonly HealthFault[]
  readonly roles: readonly Role[]
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

/** Every node must report a fault within this time. */
export const REPORTED_MS_MAX = 30_000

/** Whether one of the faults needs a VM. */
export function needsVm({ faults }: Pick<HealthDrillInit, 'faults'>): boolean {
  return faults.includes('vm-disk-deleted') || faults.includes('qemu-hung')
}
