/**
 * The cgroup (version 1 or 2) under which the CPU time of child threads can be limited. See
 * cgroups(7) and Documentation/admin-guide/cgroup-v2.
 */

export interface CpuGroupLocation {
  readonly version: 1 | 2
  /** The directory of this process's cgroup, in which new groups are created. */
  readonly folder: string
}

/**
 * The period of the CPU quota. The usual 100 ms would pause a guest for that long at a time, and
 * delay every `stop` that arrives during such a pause.
 */
export const QUOTA_PERIOD_US = 10_000
/** The smallest quota that the kernel accepts. */
const QUOTA_US_MIN = 1_000

/**
 * Finds this process's cgroup for the CPU controller.
 * @param groups - the content of /proc/self/cgroup
 * @param mounts - the content of /proc/self/mountinfo
 * @returns undefined if no suitable hierarchy is mounted
 */
export function findCpuGroup(groups: string, mounts: string): CpuGroupLocation | undefined {
  // ID:CONTROLLERS:PATH; version 2 has the ID 0 and no controllers here.
  const lines = groups.split('\n').map((line) => /^(\d+):([^:]*):(.*)$/.exec(line))
  const first = lines.find((line) => line?.[2]?.split(',').includes('cpu'))
  const line = first ?? lines.find((one) => one?.[1] === '0' && one[2] === '')
  const path = line?.[3]
  if (path === undefined) return undefined
  const version = first ? 1 : 2
  for (const mount of mounts.split('\n')) {
    // ID PARENT DEVICE ROOT MOUNTPOINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS
    const [before = '', after = ''] = mount.split(' - ')
    const [type, , options = ''] = after.split(' ')
    const isIt = first
      ? type === 'cgroup' && options.split(',').includes('cpu')
      : type === 'cgroup2'
    const [root, mountPoint] = before.split(' ').slice(3, 5)
    if (!isIt || root === undefined || mountPoint === undefined) continue
    const below = pathBelow(path, root)
    if (below !== undefined) return { version, folder: mountPoint + below }
  }
  return undefined
}

/** Returns `path` relative to `root`, as '' or '/...'. A container mounts only a subtree. */
function pathBelow(path: string, root: string): string | undefined {
  const base = root === '/' ? '' : root
  if (path !== base && !path.startsWith(`${base}/`)) return undefined
  const below = path.slice(base.length)
  return below === '/' ? '' : below
}

/** Returns the `cpu.shares` that weigh as much as a thread with this nice value: see sched(7). */
export function sharesOf(nice: number): number {
  return Math.round(1_024 / 1.25 ** nice)
}

/** Returns the microseconds per period for all `threads` together, or undefined for no limit. */
export function quotaUs(intensity: number, threads: number): number | undefined {
  if (intensity <= 0) return undefined
  return Math.max(QUOTA_US_MIN, Math.round((1 - intensity) * threads * QUOTA_PERIOD_US))
}
