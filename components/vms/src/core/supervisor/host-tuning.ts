/** Chooses the CPUs of pinned guests, and reads from /proc what the kernel has given them. */

/** A QEMU whose vCPU threads are to be pinned. */
export interface PinnedGuest {
  readonly isActive: boolean
  readonly threads: readonly number[]
}

/** Returns the CPUs on which a thread may run, given its `status` file: see proc_pid_status(5). */
export function allowedCpusIn(status: string): number[] {
  const ranges = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1]?.split(',') ?? []
  return ranges.flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, index) => first + index)
  })
}

/**
 * Returns the CPU of each thread. It begins with the highest, since CPU 0 tends to handle the most
 * interrupts. Running guests come first, and get nothing if the CPUs that are left are too few: the
 * scheduler shares CPUs better than a fixed choice. Standbys are pinned ahead of a takeover.
 */
export function planPinning(
  guests: readonly PinnedGuest[],
  cpus: readonly number[],
): ReadonlyMap<number, number> {
  const free = [...cpus]
  const plan = new Map<number, number>()
  const ordered = guests.toSorted((one, other) => Number(other.isActive) - Number(one.isActive))
  for (const { threads } of ordered) {
    if (threads.length <= free.length) for (const thread of threads) plan.set(thread, free.pop()!)
  }
  return plan
}

/** Returns the part of a guest's private RAM that has huge pages, given QEMU's `smaps` file. */
export function hugePartIn(smaps: string, memoryMebibytes: number): number {
  const kibibytes = memoryMebibytes * 1_024
  const ram = new RegExp(` rw-p .*\\nSize: +${kibibytes} kB[^]*?AnonHugePages: +(\\d+)`, 'g')
  return Math.max(0, ...[...smaps.matchAll(ram)].map(([, huge]) => Number(huge))) / kibibytes
}
