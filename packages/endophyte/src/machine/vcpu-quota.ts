import { closeSync, existsSync, openSync, readdirSync, writeFileSync, writeSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { createCpuGroup, findCpuGroup, removeCpuGroup } from '@mycelium/interface/cpu-group'
import { QUOTA_PERIOD_US, quotaUs } from '../core/checkpoint/cpu-quota.ts'

const GROUP_PREFIX = 'mycelium-vcpu-'

/**
 * Limits the CPU time of a guest's vCPUs. QEMU's other threads stay responsive.
 *
 * All methods are synchronous. A write to a cgroup takes microseconds, less than the thread pool's
 * overhead, and the limit must be lifted before QEMU is asked to pause.
 */
export class VcpuQuota {
  readonly #folder: string
  readonly #version: 1 | 2
  readonly #threads: number
  /** The descriptor of the cgroup file that holds the limit. */
  readonly #fd: number
  #intensity = 0
  #written = ''

  private constructor(folder: string, version: 1 | 2, threads: number) {
    this.#folder = folder
    this.#version = version
    this.#threads = threads
    this.#fd = openSync(join(folder, version === 1 ? 'cpu.cfs_quota_us' : 'cpu.max'), 'w')
  }

  /**
   * Moves threads into a new cgroup, without a limit. It weighs as much as the first of them.
   *
   * @param pid - their process, a child of this one. It names the group.
   * @throws the system's error if cgroups are missing or not writable
   */
  static open(pid: number, threads: readonly number[]): VcpuQuota {
    const nice = getPriority(threads[0] ?? pid)
    const { version, folder } = createCpuGroup(`${GROUP_PREFIX}${pid}`, nice)
    try {
      if (version === 1) writeFileSync(join(folder, 'cpu.cfs_period_us'), `${QUOTA_PERIOD_US}`)
      const members = join(folder, version === 1 ? 'tasks' : 'cgroup.threads')
      for (const thread of threads) writeFileSync(members, `${thread}`)
      return new VcpuQuota(folder, version, threads.length)
    } catch (error) {
      removeCpuGroup(folder)
      throw error
    }
  }

  /**
   * Sets the limit.
   * @param intensity - the share of time in which the vCPUs do not run, or 0 for no limit
   * @returns false if the group, and so its limit, has been removed
   */
  limit(intensity: number): boolean {
    this.#intensity = intensity
    return this.#write(intensity)
  }

  /** Lifts the limit until {@link restore}, because a throttled vCPU cannot pause until it runs. */
  lift(): void {
    this.#write(0)
  }

  restore(): void {
    this.#write(this.#intensity)
  }

  /** Removes the group. Call it when the threads are gone. */
  close(): void {
    closeSync(this.#fd)
    removeCpuGroup(this.#folder)
  }

  #write(intensity: number): boolean {
    const quota = quotaUs(intensity, this.#threads)
    const text = this.#version === 1 ? `${quota ?? -1}` : `${quota ?? 'max'} ${QUOTA_PERIOD_US}`
    if (text === this.#written) return true
    try {
      writeSync(this.#fd, text, 0)
      this.#written = text
      return true
    } catch {
      return false
    }
  }
}

/** Removes the groups that killed host processes have left behind. */
export function sweepVcpuQuotas(): void {
  try {
    const folder = findCpuGroup()?.folder
    if (folder === undefined) return
    for (const name of readdirSync(folder)) {
      const pid = name.startsWith(GROUP_PREFIX) && name.slice(GROUP_PREFIX.length)
      // A group that is being created has no thread yet, but its process exists.
      if (pid !== false && !existsSync(`/proc/${pid}`)) removeCpuGroup(join(folder, name))
    }
  } catch {
    // A process that cannot read this directory has created no groups in it.
  }
}
