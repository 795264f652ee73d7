/** Files and directories that only the current user can access. */
import { constants } from 'node:fs'
import { lstat, open, realpath } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { UnsafePathError } from './errors.ts'
import { makeFolders } from './folders.ts'
import { readAll } from './read-write.ts'
import { O_DSYNC, syncFolder } from './whole-file.ts'

const FOLDER_MODE = 0o700
const OTHERS = 0o077
const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR } = constants
const ACCESS_FLAGS = { read: O_RDONLY, write: O_RDWR, 'write-through': O_RDWR | O_DSYNC }

export interface PrivateFileInit {
  /**
   * The access mode. `write` includes reading. With `write-through`, each write is durable when it
   * resolves (`O_DSYNC`).
   *
   * @default 'read'
   */
  readonly access?: 'read' | 'write' | 'write-through'
}

/**
 * Opens a private file: not a symlink, owned by this user, and closed to group and others.
 *
 * @returns the file, which the caller closes, or `undefined` if it does not exist
 * @throws {UnsafePathError} `ERR_DISK_UNSAFE_PATH`
 */
export async function openPrivateFile(
  path: string,
  init: PrivateFileInit = {},
): Promise<FileHandle | undefined> {
  checkReleasedOptions('openPrivateFile', init, { access: 'string?' })
  const access = init?.access ?? 'read'
  if (!Object.hasOwn(ACCESS_FLAGS, access)) {
    throw new RangeError(`access must be read, write or write-through, got ${access}`)
  }
  let file: FileHandle
  try {
    // Without O_NONBLOCK, opening a named pipe would block.
    file = await open(path, ACCESS_FLAGS[access] | O_NOFOLLOW | O_NONBLOCK)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT') return undefined
    if (code === 'ELOOP') throw new UnsafePathError(path, 'it is a symbolic link', { cause })
    if (code === 'ENXIO' || code === 'EISDIR') {
      throw new UnsafePathError(path, 'it is not a file', { cause })
    }
    throw cause
  }
  try {
    const found = await file.stat()
    if (!found.isFile()) throw new UnsafePathError(path, 'it is not a file')
    checkOwner(path, found)
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}

/**
 * Reads a whole private file.
 *
 * @returns `undefined` if it does not exist
 * @throws {UnsafePathError} `ERR_DISK_UNSAFE_PATH`, also if it is larger than `bytesMax`
 */
export async function readPrivateFile(path: string, bytesMax: number): Promise<Buffer | undefined> {
  checkType('bytesMax', bytesMax, 'number')
  const file = await openPrivateFile(path)
  if (file === undefined) return undefined
  try {
    const { size } = await file.stat()
    if (size > bytesMax) throw new UnsafePathError(path, `${size} bytes, more than ${bytesMax}`)
    const bytes = Buffer.alloc(size)
    return bytes.subarray(0, await readAll(file, bytes, 0))
  } finally {
    await file.close()
  }
}

/**
 * Durably creates a private directory and its missing parents (mode 0700), or checks an existing
 * one. The path may contain symlinks; only the final directory is checked.
 *
 * @returns its real path
 * @throws {UnsafePathError} `ERR_DISK_UNSAFE_PATH`
 * @throws {FolderSyncError} `ERR_DISK_FOLDER_SYNC`
 */
export async function openPrivateFolder(path: string): Promise<string> {
  const making = makeFolders(path, FOLDER_MODE)
  const first = await making.catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'EEXIST' && cause.code !== 'ENOTDIR') throw cause
    throw new UnsafePathError(path, 'it is not a directory', { cause })
  })
  const real = await realpath(path)
  if (first !== undefined) {
    const parentOfFirst = dirname(await realpath(first))
    for (let folder = real; folder !== parentOfFirst;) {
      folder = dirname(folder)
      await syncFolder(folder)
    }
  }
  const found = await lstat(real)
  if (!found.isDirectory()) throw new UnsafePathError(path, 'it is not a directory')
  checkOwner(path, found)
  return real
}

function checkOwner(path: string, found: { readonly mode: number; readonly uid: number }): void {
  // Windows has no user ids, and reports the same mode for owner, group and others.
  const own = process.geteuid?.()
  if (own === undefined) return
  const mode = found.mode & 0o777
  if ((mode & OTHERS) !== 0) {
    const reason = `mode ${mode.toString(8).padStart(4, '0')} lets others in (chmod go= ${path})`
    throw new UnsafePathError(path, reason)
  }
  if (found.uid !== own) {
    throw new UnsafePathError(path, `it belongs to user ${found.uid}, not to ${own}`)
  }
}
