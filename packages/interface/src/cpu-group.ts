/**
 * Finds and creates cgroups of the CPU controller, in version 1 or 2. See cgroups(7) and the
 * kernel's Documentation/admin-guide/cgroup-v2.
 *
 * @packageDocumentation
 */
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** A cgroup of the CPU controller. */
export interface CpuGroup {
  readonly version: 1 | 2
  /** Its directory. */
  readonly folder: string
}

const readOwn = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8')

/**
 * Finds this process's cgroup for the CPU controller.
 * @param groups - the content of /proc/self/cgroup
 * @param mounts - the content of /proc/self/mountinfo
 * @returns undefined if no suitable hierarchy is mounted
 */
export function findCpuGroup(
  groups: string = readOwn('cgroup'),
  mounts: string = readOwn('mountinfo'),
): CpuGroup | undefined {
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

/**
 * Creates a group below this process's own, unless it exists. In version 2 it is threaded, because
 * only such a group can have the controller while its parent has processes.
 *
 * @param nice - the group weighs as much as a thread with this nice value: see sched(7)
 * @throws the system's error if cgroups are missing or not writable
 */
export function createCpuGroup(name: string, nice: number): CpuGroup {
  const parent = findCpuGroup()
  if (parent === undefined) throw new Error('no cgroup with the CPU controller is mounted')
  const group = { ...parent, folder: join(parent.folder, name) }
  mkdirSync(group.folder, { recursive: true })
  try {
    if (group.version === 1) {
      writeFileSync(join(group.folder, 'cpu.shares'), `${Math.round(1_024 / 1.25 ** nice)}`)
    } else {
      // The order matters. The controller stays enabled, because other groups may need it.
      writeFileSync(join(group.folder, 'cgroup.type'), 'threaded')
      writeFileSync(join(parent.folder, 'cgroup.subtree_control'), '+cpu')
      writeFileSync(join(group.folder, 'cpu.weight.nice'), `${nice}`)
    }
    return group
  } catch (error) {
    removeCpuGroup(group.folder)
    throw error
  }
}

/** Removes the group with this directory, unless it has threads or subgroups. */
export function removeCpuGroup(folder: string): void {
  try {
    rmdirSync(folder)
  } catch {
    // The kernel refuses to remove a group that is in use.
  }
}
