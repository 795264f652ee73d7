import { type ChildProcess, spawn } from 'node:child_process'
import { chmod, open, rename, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { dirname } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import { takeMessages } from './short-messages.ts'

/** What a host makes lives for one epoch. V8 would let the room for it grow to tens of MiB. */
const YOUNG_HEAP = '--max-semi-space-size=4'

export interface SpawnInit {
  readonly vm: string
  /** Of the sockets. */
  readonly folder: string
  /** What it prints; that of the one before is kept with `.1`. */
  readonly logPath: string
  /** It ends when this process does, however that happens. */
  readonly isBound: boolean
}

/**
 * Starts the host process of a VM. It is on its own from then on: in a session of its own, with no
 * pipe to this process, so that it outlives it unless it is bound to it.
 */
export async function spawnHost(init: SpawnInit): Promise<ChildProcess> {
  const { vm, folder, logPath, isBound } = init
  await makeFolders(dirname(logPath))
  await rename(logPath, `${logPath}.1`).catch(() => {}) // there is none yet
  await using log = await open(logPath, 'wx', 0o600)
  const own = [YOUNG_HEAP, ...process.execArgv, process.argv[1] ?? '']
  const bound = isBound ? ['--parent', `${process.pid}`] : []
  const args = [...own, 'internal', 'vm-host', '--folder', folder, '--vm', vm, ...bound]
  const child = spawn(process.execPath, args, {
    cwd: '/',
    detached: true,
    stdio: ['ignore', log.fd, log.fd],
  })
  child.on('error', () => {}) // 'exit' does not come then, and it is tried again
  child.unref()
  return child
}

/**
 * Where the guards of this machine give leases back whose host processes are dead: each connection
 * brings one message.
 */
export async function listenForReleases(
  path: string,
  giveBack: (message: Uint8Array) => void,
): Promise<AsyncDisposable> {
  const server = createServer()
  const sockets = takeMessages(server, giveBack)
  await rm(path, { force: true }) // of a daemon that was killed
  await listen(server, path)
  await chmod(path, 0o600)
  return {
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await new Promise<void>((resolve) => {
        server.close(() => resolve())
      })
    },
  }
}

async function listen(server: Server, path: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(path, resolve)
  })
}
