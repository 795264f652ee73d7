import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pause } from '@mycelium/interface/system'
import { NbdLine } from '@mycelium/storage/engine'
import type { RunningProgram } from './client.ts'
import { CONFIG_FILE } from './constants.ts'
import { CephCommandError } from './errors.ts'
import type { RbdImage } from './image.ts'

/** The directory of sockets, within that of the client. */
export const SOCKETS_FOLDER = 'nbd'
const POLL_INTERVAL_MS = 20
/** How long a server may take to finish its requests. A node waits 5 s for a volume to close. */
const STOP_MS_MAX = 4_000

/** One qemu-nbd process, which is one client of Ceph, and a connection to it. */
export class ImageServer {
  /** The socket has a random name, so that nobody else sends a request before it is published. */
  readonly socket: string
  readonly line: NbdLine
  readonly #program: RunningProgram

  private constructor(program: RunningProgram, socket: string) {
    this.#program = program
    this.socket = socket
    this.line = new NbdLine(socket, '')
  }

  /** Resolves when the server has opened the image, or a snapshot of it. An abort kills it. */
  static async start(
    { client, name }: RbdImage,
    snapshot: string | undefined,
    signal: AbortSignal,
  ): Promise<ImageServer> {
    signal.throwIfAborted()
    const { pool, user } = client.cluster
    const socket = join(client.folder, SOCKETS_FOLDER, randomBytes(6).toString('hex'))
    const image = `driver=rbd,conf=${CONFIG_FILE},user=${user},pool=${pool},image=${name}`
    // The file of `--pid-file` appears when the image is open.
    const ready = `${socket}.pid`
    const program = client.start('qemu-nbd', [
      ...['--persistent', '--shared=0', '--cache=none', '--discard=unmap'],
      ...['--socket', socket, '--pid-file', ready, '--image-opts'],
      ...(snapshot === undefined ? [image] : [`${image},snapshot=${snapshot}`, '--read-only']),
    ])
    const ended = new AbortController()
    const kill = (): void => void program.child.kill('SIGKILL')
    signal.addEventListener('abort', kill)
    void program.ended.then(async (failure) => {
      signal.removeEventListener('abort', kill)
      ended.abort(signal.reason ?? failure ?? new CephCommandError('qemu-nbd', 0, 'it has ended'))
      // The next start of the engine removes what cannot be removed now.
      await Promise.allSettled([rm(socket), rm(ready)])
    })
    while (!existsSync(ready)) {
      await pause(POLL_INTERVAL_MS, ended.signal)
      ended.signal.throwIfAborted()
    }
    return new ImageServer(program, socket)
  }

  /** Ends the process. Returns true if it has finished all writes, so none can arrive later. */
  async stop(): Promise<boolean> {
    const { child, ended } = this.#program
    this.line.close()
    child.kill('SIGTERM')
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX)
    const failure = await ended
    clearTimeout(timer)
    return failure === undefined
  }
}
