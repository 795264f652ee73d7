/** CPU cgroups of either version, which give each simulated machine its own share of CPU time. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { accessSync, constants, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { embed } from '@mycelium/interface/embed'

const MOUNT = '/sys/fs/cgroup'
/** A file that each group of the controller has in version 1. */
const FIRST_VERSION_FILES = { cpu: 'cpu.shares', memory: 'memory.limit_in_bytes' } as const

const IN_GROUP = embed('./in-group.sh', import.meta.url)
const REMOVE = embed('./remove-groups.sh', import.meta.url)

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

/** Returns the lowest group of this process whose children have the controller, if there is one. */
export function findParentGroup(controller: keyof typeof FIRST_VERSION_FILES): string | undefined {
  const groups = textOf('/proc/self/cgroup')
  const [, first] =
    new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(.*)$`, 'm').exec(groups) ?? []
  const top = first === undefined ? MOUNT : join(MOUNT, controller)
  const own = join(top, first ?? /^0::(.*)$/m.exec(groups)?.[1] ?? '')
  for (let folder = own; folder.startsWith(top); folder = dirname(folder)) {
    if (existsSync(join(folder, FIRST_VERSION_FILES[controller]))) return folder
    const enabled = textOf(join(folder, 'cgroup.subtree_control')).split(/\s/)
    if (enabled.includes(controller)) return folder
  }
  return undefined
}

/** Returns a wrapper command that runs a program in the group with this directory. */
export function prefixOfGroup(folder: string): readonly string[] {
  return ['sh', '-c', IN_GROUP, join(folder, 'cgroup.procs')]
}

export interface CpuGroups extends AsyncDisposable {
  readonly folders: readonly string[]
}

/** Returns whether this process may create such groups. */
export function hasCpuGroups(): boolean {
  try {
    accessSync(findParentGroup('cpu') ?? '', constants.W_OK)
  } catch {
    return false
  }
  // A user who owns a group may still not move processes into it from elsewhere.
  return process.geteuid?.() === 0
}

/**
 * Creates groups, which are removed when the result is disposed of or this process dies. Call it
 * outside a drill's PID namespace, and only if {@link hasCpuGroups}. Their names make a node set
 * its priorities as in the service.
 */
export function createCpuGroups(count: number): CpuGroups {
  const parent = findParentGroup('cpu')!
  const name = `mycelium-drill-${randomBytes(4).toString('hex')}`
  const folders = Array.from({ length: count }, (_, index) => join(parent, `${name}-${index + 1}`))
  const guard = spawn('sh', ['-c', REMOVE, 'sh', ...folders], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true, // It must outlive a signal to our process group.
  })
  const ended = once(guard, 'exit')
  try {
    for (const folder of folders) mkdirSync(folder)
  } catch (error) {
    guard.stdin.end()
    throw error
  }
  return {
    folders,
    [Symbol.asyncDispose]: async () => {
      guard.stdin.end()
      await ended
    },
  }
}
