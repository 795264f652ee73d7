/** Reads the kernel's data about the cgroup of a guest's vCPUs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findCpuGroup } from '../src/core/cpu-group.ts'

const read = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8')

/**
 * Returns the cgroup directory of a guest's vCPUs.
 * @param pid - the pid of its QEMU
 */
export function groupOf(pid: number): string {
  const { folder = '' } = findCpuGroup(read('cgroup'), read('mountinfo')) ?? {}
  return join(folder, `mycelium-vcpu-${pid}`)
}

/** Returns the number of periods in which the group was throttled. */
export function throttled(group: string): number {
  const text = readFileSync(join(group, 'cpu.stat'), 'utf8')
  return Number(/^nr_throttled (\d+)$/m.exec(text)?.[1])
}
