/** An exclusive lock on a directory. Node has no flock(2), so each system needs its own way. */
import { close, constants, open } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { lockByMark, lockByName } from './process-lock.ts'
import { lockBySocket } from './socket-lock.ts'

/**
 * The maximum length of a lock's `purpose`. A socket name has 107 usable bytes (unix(7)), which
 * must also fit a zero byte, two slashes and two 20-digit numbers. A truncated name could collide
 * with that of another directory.
 */
export const LOCK_PURPOSE_BYTES_MAX = 64

const LOCK_FILE_NAME = 'lock'

/**
 * The flags with which opening a file also locks it, or fails at once. Node passes them on but does
 * not name them: `UV_FS_O_EXLOCK` of libuv's uv/win.h, and `O_EXLOCK` of macOS's sys/fcntl.h.
 */
const EXCLUSIVE_OPEN: Partial<Record<NodeJS.Platform, number>> = {
  win32: 0x1000_0000,
  darwin: 0x20 | constants.O_NONBLOCK,
}

export interface FolderLockOptions {
  /**
   * Whether the directory lies inside another locked one, whose lock keeps other containers out.
   * On Linux this saves a thread, and the lock holds only among processes that share a network
   * namespace or a PID namespace.
   *
   * @default false
   */
  readonly isNested?: boolean
}

/**
 * Takes an advisory lock on an existing directory, until it is released or the process exits for
 * any reason. The lock owns the names `lock` and `lock.*` in the directory. A hung disk delays the
 * call, but does not block the event loop.
 *
 * @param purpose - identifies the program in socket listings. Use one purpose per directory: locks
 * with different purposes do not reliably exclude each other
 * @returns an idempotent release function, or `undefined` if this or another process holds the lock
 * @throws {RangeError} `purpose` is empty or longer than {@link LOCK_PURPOSE_BYTES_MAX}
 */
export async function lockFolder(
  folder: string,
  purpose: string,
  options?: FolderLockOptions,
): Promise<(() => Promise<void>) | undefined> {
  checkType('folder', folder, 'string')
  checkType('purpose', purpose, 'string')
  checkReleasedOptions('lockFolder', options, { isNested: 'boolean?' })
  const length = Buffer.byteLength(purpose)
  if (length < 1 || length > LOCK_PURPOSE_BYTES_MAX) {
    throw new RangeError(`purpose must have 1..${LOCK_PURPOSE_BYTES_MAX} bytes, got ${length}`)
  }
  const { dev, ino } = await stat(folder, { bigint: true })
  const file = join(resolve(folder), LOCK_FILE_NAME)
  const flags = EXCLUSIVE_OPEN[process.platform]
  const steps =
    flags === undefined
      ? [
          () => lockByName(`${purpose}/${dev}/${ino}`),
          ...(options?.isNested ? [] : [() => lockBySocket(resolve(folder), dev)]),
          () => lockByMark(file),
        ]
      : [() => lockByOpening(file, flags)]
  await using taken = new AsyncDisposableStack()
  for (const step of steps) if (taken.use(await step()) === undefined) return undefined
  const held = taken.move()
  let released: Promise<void> | undefined
  return () => (released ??= held.disposeAsync())
}

/** Locks a file by keeping it open. It is never removed, because a contender may be opening it. */
async function lockByOpening(path: string, flags: number): Promise<AsyncDisposable | undefined> {
  try {
    // The garbage collector would close a `FileHandle` whose release function is not kept.
    const fd = await promisify(open)(path, constants.O_RDWR | constants.O_CREAT | flags, 0o600)
    return { [Symbol.asyncDispose]: () => promisify(close)(fd) }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EBUSY' || code === 'EAGAIN') return undefined
    throw error
  }
}
