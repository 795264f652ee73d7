/** Starts the fault rig in its own process, mount and network namespaces. */
import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { missingTools } from '@mycelium/test-support/system'
import type { EmbeddedEngineInit } from '../../src/index.ts'
import { NODE } from './tools.ts'

/**
 * However the parent ends, all processes end, and their mounts, loop devices and filters go with
 * them.
 */
const CONTAINER = '--pdeathsig KILL unshare --pid --fork --kill-child --mount-proc --net'.split(' ')
/** The first process touches no disk, so that it can always be killed. */
const INIT = ['sh', '-c', '"$@"; exit "$?"', 'sh']

export function whyNoRig(): string | undefined {
  if (spawnSync('setpriv', [...CONTAINER, 'true']).status !== 0) return 'needs root'
  if (!['/dev/fuse', '/dev/loop-control'].every(existsSync)) return 'needs FUSE and loop devices'
  return missingTools(
    ['fio', 'nbdfuse', 'e2fsck', 'xfs_io', 'ip', 'nft', 'qemu-storage-daemon'],
    'fio libnbd-bin e2fsprogs xfsprogs iproute2 nftables qemu-system-common',
  )
}

export const WORKLOADS = ['fio', 'ext4', 'sqlite'] as const
export type Workload = (typeof WORKLOADS)[number]

export interface RigInit extends Required<Pick<EmbeddedEngineInit, 'dataPath'>> {
  /** The faults to inject, as keys of `FAULTS`. */
  readonly faults: readonly string[]
  readonly workloads: readonly Workload[]
  /** The maximum number of power cuts per workload, spread evenly over its log. */
  readonly cutsMax: number
  /** The injected bug that shows whether the checks work. */
  readonly ignoresFlush?: boolean
}

/** Starts the rig, which prints a line per trial and exits with 1 at the first failure. */
export function startRig(init: RigInit): ChildProcessByStdio<null, Readable, null> {
  const program = [...NODE, join(import.meta.dirname, 'programs/trials.ts'), JSON.stringify(init)]
  return spawn('setpriv', [...CONTAINER, ...INIT, ...program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
}
