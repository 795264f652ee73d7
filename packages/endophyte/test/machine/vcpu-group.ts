/** Reads the kernel's data about the cgroup of a guest's vCPUs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findCpuGroup } from '@mycelium/interface/cpu-group'

/**
 * Returns the cgroup directory of a guest's vCPUs.
 * @param pid - the pid of its QEMU
 */
export function groupOf(pid: number): string {
  const { folder = '' } = findCpuGroup() ?? {}
  return join(folder, `mycelium-vcpu-${pid}`)
}

/** Returns the number of periods in which the group was throttled. */
export function throttled(group: string): number {
  const text = readFileSync(join(group, 'cpu.stat'), 'utf8')
  return Number(/^nr_throttled (\d+)$/m.exec(text)?.[1])
}
