/**
 * Where the processor time of some threads of this process's children can be limited: a control
 * group of Linux, of version 1 or 2. Pure. See cgroups(7) and Documentation/admin-guide/cgroup-v2.
 */

export interface CpuGroupPlace {
  readonly version: 1 | 2
  /** The group of this process, in which others are made. */
  readonly folder: string
}

/** From one look of the kernel at what threads have used to the next. The usual 100 ms would let a
 * guest stand still for so long at a time, and delay each `stop` that finds it so. */
export const QUOTA_PERIOD_US = 10_000
/** The kernel takes no less. */
const QUOTA_US_MIN = 1_000

/**
 * @param groups - /proc/self/cgroup
 * @param mounts - /proc/self/mountinfo
 * @returns nothing if no group is mounted that could do it
 */
export function findCpuGroup(groups: string, mounts: string): CpuGroupPlace | undefined {
  // ID:CONTROLLERS:PATH; version 2 has the ID 0 and no controllers here.
  const lines = groups.split('\n').map((line) => /^(\d+):([^:]*):(.*)$/.exec(line))
  const first = lines.find((line) => line?.[2]?.split(',').includes('cpu'))
  const line = first ?? lines.find((one) => one?.[1] === '0' && one[2] === '')
  const path = line?.[3]
  if (path === undefined) return undefined
  const version = first ? 1 : 2
  for (const mount of mounts.split('\n')) {
    // ID PARENT DEVICE ROOT PLACE OPTIONS [TAG...] - TYPE SOURCE OPTIONS
    const [before = '', after = ''] = mount.split(' - ')
    const [type, , options = ''] = after.split(' ')
    const isIt = first
      ? type === 'cgroup' && options.split(',').includes('cpu')
      : type === 'cgroup2'
    const [root, place] = before.split(' ').slice(3, 5)
    if (!isIt || root === undefined || place === undefined) continue
    const below = pathBelow(path, root)
    if (below !== undefined) return { version, folder: place + below }
  }
  return undefined
}

/** `path` as seen from `root`, as '' or '/...'. In a container only a part of the tree is there. */
function pathBelow(path: string, root: string): string | undefined {
  const base = root === '/' ? '' : root
  if (path !== base && !path.startsWith(`${base}/`)) return undefined
  const below = path.slice(base.length)
  return below === '/' ? '' : below
}

/** Microseconds per period for `threads` together; undefined: no limit. */
export function quotaUs(intensity: number, threads: number): number | undefined {
  if (intensity <= 0) return undefined
  return Math.max(QUOTA_US_MIN, Math.round((1 - intensity) * threads * QUOTA_PERIOD_US))
}
