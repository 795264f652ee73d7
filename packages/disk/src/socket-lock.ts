/**
 * A lock that holds across all namespaces of one Linux kernel: a listening socket in the
 * subdirectory `lock.held`. A contender prepares a directory with its socket, and renames it to
 * that name, which rename(2) allows only while the target is missing or empty. A socket that
 * refuses connections has lost its process for good. No name is used twice, so removing such a
 * socket can never remove that of a new holder.
 */
import { randomBytes } from 'node:crypto'
import { access, chmod, mkdir, open, readdir, rename, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { SocketThread } from './socket-thread.ts'

const HELD = 'lock.held'
const PREPARED = /^lock\.[\da-f]{16}$/
const ID_BYTES = 8
/** The longest path of a socket (unix(7)). */
const SOCKET_PATH_BYTES_MAX = 107
/** How often a contender tries. Each further try means that another process had the lock. */
const TRIES_MAX = 8
/** The errors of bind(2) on a file system without sockets, such as FAT, SMB or some of FUSE. */
const NO_SOCKETS: ReadonlySet<unknown> = new Set(['EPERM', 'ENOTSUP', 'ENOSYS', 'EINVAL'])

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code

/**
 * Locks a directory, given by its absolute path and its device. On a file system without sockets it
 * warns, and locks nothing.
 *
 * @returns `undefined` if another holder has the lock
 */
export async function lockBySocket(
  folder: string,
  device: bigint,
): Promise<AsyncDisposable | undefined> {
  const id = randomBytes(ID_BYTES).toString('hex')
  const [prepared, held] = [join(folder, `lock.${id}`), join(folder, HELD)]
  await using stack = new AsyncDisposableStack()
  const thread = stack.use(SocketThread.for(device))
  await mkdir(prepared, { mode: 0o700 })
  try {
    stack.defer(await withShortPath(join(prepared, id), (path) => thread.listen(path)))
    await chmod(join(prepared, id), 0o600)
    if (!(await install(thread, { prepared, held }))) return undefined
    // An earlier holder may have emptied the prepared directory just before it was renamed.
    await access(join(held, id))
  } catch (error) {
    if (await wasSwept(error, prepared)) return undefined
    const { syscall, code } = error as NodeJS.ErrnoException
    if (syscall !== 'listen' || !NO_SOCKETS.has(code)) throw error
    const effect = 'so its lock does not exclude a process in another container'
    process.emitWarning(`${folder} cannot hold a socket (${code}), ${effect}`, {
      code: 'MYCELIUM_WEAK_LOCK',
    })
    return new AsyncDisposableStack()
  } finally {
    await discard(prepared)
  }
  stack.defer(async () => {
    await discard(join(held, id))
    await rmdir(held).catch(() => {}) // The next holder may already be in it.
  })
  // These are left by processes that were killed while they contended, or that are about to lose.
  for (const name of await readdir(folder)) {
    if (PREPARED.test(name)) await discard(join(folder, name))
  }
  return stack.move()
}

/** Renames the prepared directory into place. Returns false if a live holder is there. */
async function install(
  thread: SocketThread,
  { prepared, held }: { readonly prepared: string; readonly held: string },
): Promise<boolean> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    try {
      await rename(prepared, held)
      return true
    } catch (error) {
      if (codeOf(error) !== 'ENOTEMPTY' && codeOf(error) !== 'EEXIST') throw error
    }
    try {
      for (const name of await readdir(held)) {
        if (await isListening(thread, join(held, name))) return false
        await rm(join(held, name), { force: true })
      }
    } catch (error) {
      // The holder has just released the lock.
      if (codeOf(error) !== 'ENOENT') throw error
    }
  }
  return false
}

async function isListening(thread: SocketThread, socket: string): Promise<boolean> {
  try {
    await withShortPath(socket, (path) => thread.connect(path))
    return true
  } catch (error) {
    if (codeOf(error) === 'ECONNREFUSED') return false
    // The backlog of a paused holder fills up, and a holder that is exiting resets the connection.
    if (codeOf(error) === 'EAGAIN' || codeOf(error) === 'ECONNRESET') return true
    throw error
  }
}

/** Returns whether a step failed because a holder removed the prepared directory or its socket. */
async function wasSwept(error: unknown, prepared: string): Promise<boolean> {
  // For a socket in a missing directory, libuv reports EACCES.
  const cause =
    codeOf(error) === 'EACCES' ? await access(prepared).catch((it: unknown) => it) : error
  return cause !== undefined && codeOf(cause) === 'ENOENT'
}

/** Calls `use` with a path to the same place that fits into the address of a socket. */
async function withShortPath<T>(path: string, use: (path: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(path) <= SOCKET_PATH_BYTES_MAX) return await use(path)
  await using parent = await open(dirname(path), 'r')
  const short = `/proc/self/fd/${parent.fd}`
  await access(short).catch((cause: unknown) => {
    throw new RangeError(`folder must have a shorter path unless /proc is mounted: ${path}`, {
      cause,
    })
  })
  return await use(join(short, basename(path)))
}

/** Removes a part of the lock if the disk allows it. What stays is removed by the next holder. */
async function discard(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true }).catch(() => {})
}
