import { spawn, spawnSync, type StdioOptions } from 'node:child_process'
import { once } from 'node:events'
import { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'

/**
 * One descriptor of a program. Its index in the list is its number in the program.
 * - `ignore`: /dev/null
 * - `socket`: one end of a new Unix socket pair, whose other end is in {@link QemuProcess.sockets}
 * - a number: a descriptor of this process to inherit. It stays open, and the caller owns it.
 */
export type QemuDescriptor = 'ignore' | 'socket' | number

/** The user that runs the program. Only root may name another user. */
export interface QemuUser {
  readonly uid: number
  readonly gid: number
  /** A supplementary group. Only the guard can give one. @default none */
  readonly group?: number
}

export interface QemuSpawnOptions extends AbortOptions {
  /** @default the user of this process */
  readonly user?: QemuUser
}

/** How a program ended: with `code`, or by `signal` (`SIGKILL`). Both are absent if unknown. */
export interface QemuExit {
  readonly code?: number
  readonly signal?: string
}

export interface QemuProcess {
  readonly pid: number
  /** This process's ends of the sockets, indexed by their descriptor numbers in the program. */
  readonly sockets: readonly (Duplex | undefined)[]
  /** Settles once the program is gone. Never rejects. */
  readonly exited: Promise<QemuExit>
  /** Sends SIGKILL. Does nothing once the program is gone. */
  kill(): void
}

/**
 * Starts QEMU. An interface, because in production the guard starts it (and kills it when the lease
 * runs out), and in tests {@link createDirectSpawner} does.
 */
export interface QemuSpawner {
  /**
   * Rejects with the system's error (`ENOENT`, `EACCES`) if the program cannot be started.
   * @param command - the program's absolute path, which is also its name on the command line
   * @param args - the arguments, without the program's name
   * @param descriptors - the program's descriptors from 0 on. All others are closed.
   */
  spawn(
    command: string,
    args: readonly string[],
    descriptors: readonly QemuDescriptor[],
    options?: QemuSpawnOptions,
  ): Promise<QemuProcess>
}

/**
 * A spawner without a guard: the program outlives this process if that is killed, and no lease
 * binds it. For tests.
 */
export function createDirectSpawner(): QemuSpawner {
  return { spawn: spawnDirectly }
}

/** The arguments that make setpriv(1) execute a program which is killed when its parent dies. */
const DIE_WITH_PARENT = ['--pdeathsig', 'KILL', '--']
let hasSetpriv: boolean | undefined

/**
 * Creates a spawner for probes, whose program dies with this process. Without setpriv(1) of
 * util-linux, a SIGKILL leaves the program behind.
 */
export function createProbeSpawner(): QemuSpawner {
  hasSetpriv ??=
    spawnSync('setpriv', [...DIE_WITH_PARENT, 'true'], { stdio: 'ignore' }).status === 0
  if (!hasSetpriv) return createDirectSpawner()
  return {
    spawn: async (command, args, descriptors, options) =>
      await spawnDirectly('setpriv', [...DIE_WITH_PARENT, command, ...args], descriptors, options),
  }
}

async function spawnDirectly(
  command: string,
  args: readonly string[],
  descriptors: readonly QemuDescriptor[],
  options: QemuSpawnOptions = {},
): Promise<QemuProcess> {
  options.signal?.throwIfAborted()
  const stdio: StdioOptions = descriptors.map((one) => (one === 'socket' ? 'pipe' : one))
  const child = spawn(command, args, { stdio, cwd: '/', ...options.user })
  const exited = new Promise<QemuExit>((resolve) => {
    child.once('exit', (code, signal) => {
      resolve({ ...(code === null ? {} : { code }), ...(signal === null ? {} : { signal }) })
    })
  })
  await once(child, 'spawn')
  child.on('error', () => {}) // A signal could not be sent, so `exited` stays pending.
  const sockets = child.stdio.map((stream) => (stream instanceof Duplex ? stream : undefined))
  return {
    pid: child.pid ?? 0,
    sockets,
    exited,
    kill: () => {
      child.kill('SIGKILL')
    },
  }
}
