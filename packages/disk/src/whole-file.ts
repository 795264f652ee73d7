/** Atomic file writes: a crash leaves either the old file or the complete new one. */
import { constants } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { FolderSyncError } from './errors.ts'
import { writeAll } from './read-write.ts'

/** The suffix of a temporary file that has not been renamed into place. */
export const TEMPORARY_SUFFIX = '.new'

const FILE_MODE = 0o600
const { O_CREAT, O_EXCL, O_NOFOLLOW, O_RDWR } = constants
const IS_WINDOWS = process.platform === 'win32'

/** Node does not name this flag on Windows, where it is `UV_FS_O_DSYNC` of libuv's uv/win.h. */
export const O_DSYNC: number = IS_WINDOWS ? 0x0400_0000 : constants.O_DSYNC

/**
 * Makes creations, renames and removals in a directory durable. On Windows, which does not flush a
 * directory that is open for reading, it does nothing.
 *
 * @throws {FolderSyncError} `ERR_DISK_FOLDER_SYNC`
 */
export async function syncFolder(folder: string): Promise<void> {
  checkType('folder', folder, 'string')
  if (IS_WINDOWS) return
  try {
    const handle = await open(folder, 'r')
    try {
      await handle.sync()
    } finally {
      await handle.close()
    }
  } catch (cause) {
    throw new FolderSyncError(folder, { cause })
  }
}

/**
 * Writes a temporary file (mode 0600), flushes it and durably renames it to `path`, so that a crash
 * leaves the old file or the new one. A symlink at `path` is replaced, not followed. Calls for the
 * same path must not overlap.
 *
 * @param content - the bytes, or a function that writes them. If it throws, the error is rethrown
 * and the old file stays
 * @returns the file, open for reading and writing; the caller closes it
 * @throws {FolderSyncError} `ERR_DISK_FOLDER_SYNC`: either file may survive. After any other error
 * the old file stays
 */
export async function createWholeFile(
  path: string,
  content: Uint8Array | ((file: FileHandle) => Promise<void>),
  options: {
    /**
     * Opens with `O_DSYNC`, so that later writes are durable too.
     * @default false
     */
    readonly isWriteThrough?: boolean
  } = {},
): Promise<FileHandle> {
  checkType('path', path, 'string')
  checkType('content', content, 'bytes|function')
  checkReleasedOptions('createWholeFile', options, { isWriteThrough: 'boolean?' })
  const temporary = path + TEMPORARY_SUFFIX
  // A crash or another user may have left a file here. Never write through it.
  await rm(temporary, { force: true })
  const flags = O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | (options?.isWriteThrough ? O_DSYNC : 0)
  const file = await open(temporary, flags, FILE_MODE)
  try {
    await (typeof content === 'function' ? content(file) : writeAll(file, content, 0))
    await file.sync()
    await rename(temporary, path)
    await syncFolder(dirname(path))
  } catch (error) {
    await file.close()
    await rm(temporary, { force: true })
    throw error
  }
  return file
}

/** Replaces a file atomically with {@link createWholeFile}, and closes it. */
export async function replaceFile(path: string, bytes: Uint8Array): Promise<void> {
  checkType('bytes', bytes, 'bytes')
  const file = await createWholeFile(path, bytes)
  await file.close()
}

/**
 * Durably removes a file if it exists.
 *
 * @throws {FolderSyncError} `ERR_DISK_FOLDER_SYNC`: the removal may not be durable. After any other
 * error the file still exists
 */
export async function removeFile(path: string): Promise<void> {
  await rm(path, { force: true })
  await syncFolder(dirname(path))
}

/** Removes leftover temporary files of `names`. The caller must hold the directory's lock. */
export async function removeUnfinished(folder: string, names: readonly string[]): Promise<void> {
  checkType('folder', folder, 'string')
  checkType('names', names, 'strings')
  for (const name of names) await rm(join(folder, name + TEMPORARY_SUFFIX), { force: true })
}
