/** Computes what VMs use of the quota of their namespace. */
import type { Quota, Usage } from '@mycelium/component/core'
import { diskBytesOf, type SizedDisk } from './disks/disk-growth.ts'

/** The fields of a definition that count. */
export interface CountedVm extends SizedDisk {
  readonly memoryMebibytes: number
  readonly backups: number
  readonly reservedDiskBytes?: number | undefined
  readonly isUncounted?: boolean | undefined
}

const UNITS = [
  ['projects', 'projects'],
  ['memoryMebibytes', 'MiB of memory'],
  ['diskMebibytes', 'MiB of disk'],
] as const

/** Sums the sizes of VMs, running or not. Each standby counts as much as the VM itself. */
export function usageOf(all: readonly CountedVm[]): Usage {
  const vms = all.filter(({ isUncounted }) => !isUncounted)
  const sum = (sizeOf: (vm: CountedVm) => number): number =>
    vms.reduce((total, vm) => total + Math.ceil(sizeOf(vm)) * (1 + vm.backups), 0)
  return {
    memoryMebibytes: sum((vm) => vm.memoryMebibytes),
    diskMebibytes: sum((vm) => Math.max(diskBytesOf(vm), vm.reservedDiskBytes ?? 0) / 2 ** 20),
    projects: vms.length,
  }
}

interface Change {
  readonly before: readonly CountedVm[]
  readonly after: readonly CountedVm[]
}

/** Returns whether a change uses more of anything. */
export function isGrowth({ before, after }: Change): boolean {
  return excessOf(usageOf(before), { before, after }) !== undefined
}

/**
 * Describes the first limit that a change exceeds. Only what grows is checked, so that a namespace
 * whose quota was lowered can still shrink.
 */
export function excessOf(quota: Quota, change: Change): string | undefined {
  const [before, after] = [usageOf(change.before), usageOf(change.after)]
  const [key, unit] =
    UNITS.find(([one]) => after[one] > Math.max(before[one], quota[one] ?? Infinity)) ?? []
  return key && `${after[key]} ${unit}, and its quota is ${quota[key]}`
}
