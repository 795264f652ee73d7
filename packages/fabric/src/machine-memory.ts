/**
 * Measures the memory that this process and its children can have. The files are those of
 * cgroups(7), and of the kernel's documents on the memory controller in both versions.
 */
import { readFileSync } from 'node:fs'
import { freemem, totalmem } from 'node:os'
import { dirname } from 'node:path'

export interface MachineMemory {
  readonly totalBytes: number
  /** What is free, or is a cache that the kernel can drop. */
  readonly availableBytes: number
}

const ZFS_STATISTICS = '/proc/spl/kstat/zfs/arcstats'
const VERSION_1 = {
  mount: '/sys/fs/cgroup/memory',
  limit: 'memory.limit_in_bytes',
  usage: 'memory.usage_in_bytes',
  cache: /^total_(?:in)?active_file (\d+)$/gm,
}
const VERSION_2 = {
  mount: '/sys/fs/cgroup',
  limit: 'memory.max',
  usage: 'memory.current',
  cache: /^(?:in)?active_file (\d+)$/gm,
}

/** Returns the machine's memory, within the limits of this process's cgroup and those above it. */
export function measureMemory(): MachineMemory {
  // libuv reports the kernel's `MemAvailable` as free.
  const availableBytes = freemem() + shrinkableZfsBytes(readOrEmpty(ZFS_STATISTICS))
  return withinCgroups({ totalBytes: totalmem(), availableBytes }, readOrEmpty)
}

/** Returns how much of its cache ZFS gives up under pressure. `MemAvailable` leaves that out. */
export function shrinkableZfsBytes(statistics: string): number {
  // Each line has a name, a type and a value.
  const [, size = 0] = /^size +\d+ +(\d+)$/m.exec(statistics) ?? []
  const [, sizeMin = size] = /^c_min +\d+ +(\d+)$/m.exec(statistics) ?? []
  return Math.max(0, Number(size) - Number(sizeMin))
}

/** @param read - returns the text of a file, or an empty one if there is none */
export function withinCgroups(
  machine: MachineMemory,
  read: (path: string) => string,
): MachineMemory {
  const groups = read('/proc/self/cgroup')
  const [, first] = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(\/.*)$/m.exec(groups) ?? []
  const { mount, limit, usage, cache } = first === undefined ? VERSION_2 : VERSION_1
  let { totalBytes, availableBytes } = machine
  // A container may have its own group at the mount point, so the search always gets there.
  for (let path = first ?? /^0::(\/.*)$/m.exec(groups)?.[1] ?? '/'; ; path = dirname(path)) {
    const folder = path === '/' ? mount : mount + path
    const limitBytes = Number.parseInt(read(`${folder}/${limit}`), 10)
    if (limitBytes < machine.totalBytes) {
      const caches = [...read(`${folder}/memory.stat`).matchAll(cache)]
      const cacheBytes = caches.reduce((sum, [, bytes]) => sum + Number(bytes), 0)
      const usedBytes = Math.max(0, Number(read(`${folder}/${usage}`)) - cacheBytes)
      totalBytes = Math.min(totalBytes, limitBytes)
      availableBytes = Math.min(availableBytes, Math.max(0, limitBytes - usedBytes))
    }
    if (path === '/') return { totalBytes, availableBytes }
  }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return '' // The group has no limit of this kind, or the machine has no ZFS.
  }
}
