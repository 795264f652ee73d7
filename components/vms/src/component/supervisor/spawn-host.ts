/** Starts and ends host processes, and listens for the lease releases that their guards send. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, open, rename, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { dirname } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import { takeMessages } from '../../host-protocol/short-messages.ts'

/**
 * Limits V8's young generation, which would grow to tens of MiB although a host's objects live for
 * only one checkpoint.
 */
const YOUNG_HEAP = '--max-semi-space-size=4'
/** V8's own collections of a quiet heap would cost a fifth of an idle host's CPU time. */
const NO_REDUCER = '--no-memory-reducer'
/** How long a host process that is bound to its daemon has to exit before it is killed. */
const STOP_MS_MAX = 5_000

export interface SpawnInit {
  readonly vm: string
  /** The directory of the Unix sockets. */
  readonly folder: string
  /** The file for the process's output. The previous log is kept with the suffix `.1`. */
  readonly logPath: string
  /** If true, the host process exits whenever this process does. */
  readonly isBound: boolean
  /** This daemon's version, by which a later daemon knows that the process is old. */
  readonly version: string
}

/**
 * Starts a VM's host process. It gets its own session and no pipe to this process, so that it
 * outlives the daemon unless `isBound` is set.
 */
export async function spawnHost(init: SpawnInit): Promise<ChildProcess> {
  const { vm, folder, logPath, isBound, version } = init
  await makeFolders(dirname(logPath))
  await rename(logPath, `${logPath}.1`).catch(() => {}) // there may be no log yet
  await using log = await open(logPath, 'wx', 0o600)
  const own = [YOUNG_HEAP, NO_REDUCER, ...process.execArgv, process.argv[1] ?? '']
  const bound = isBound ? ['--parent', `${process.pid}`] : []
  const role = ['internal', 'vm-host', '--folder', folder, '--vm', vm, '--release', version]
  const args = [...own, ...role, ...bound]
  const child = spawn(process.execPath, args, {
    cwd: '/',
    detached: true,
    stdio: ['ignore', log.fd, log.fd],
  })
  child.on('error', () => {}) // no 'exit' follows; the start is retried
  child.unref()
  return child
}

/** Asks a host process to end its guest and waits. Kills it after a timeout. */
export async function endChild(child: ChildProcess): Promise<void> {
  const ended = once(child, 'exit')
  child.kill('SIGTERM')
  const late = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX)
  await ended
  clearTimeout(late)
}

export function isAlive(child: ChildProcess | undefined): boolean {
  return child?.pid !== undefined && child.exitCode === null && child.signalCode === null
}

/**
 * Listens on the socket where this machine's guards release the leases of dead host processes. Each
 * connection carries one message.
 */
export async function listenForReleases(
  path: string,
  giveBack: (message: Uint8Array) => void,
): Promise<AsyncDisposable> {
  const server = createServer()
  const sockets = takeMessages(server, giveBack)
  await rm(path, { force: true }) // left by a daemon that was killed
  await once(server.listen(path), 'listening')
  server.on('error', () => {}) // A connection was not accepted, so its lease expires instead.
  await chmod(path, 0o600)
  return {
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}
