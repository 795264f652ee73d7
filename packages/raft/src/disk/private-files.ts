/** Wraps the file operations of `@mycelium/disk` so that they throw this package's errors. */
import type { FileHandle } from 'node:fs/promises'
import * as disk from '@mycelium/disk'
import { DiskError, DiskFullError, LogUnsafePathError } from '../errors.ts'

const FULL = new Set(['ENOSPC', 'EDQUOT'])

/** Converts a system error about a path to an error of this package. */
export function diskErrorOf(path: string, cause: unknown): DiskError | DiskFullError {
  if (cause instanceof DiskError || cause instanceof DiskFullError) return cause
  const { code = '' } = cause as NodeJS.ErrnoException
  return FULL.has(code) ? new DiskFullError(path, { cause }) : new DiskError(path, { cause })
}

/**
 * Runs a file operation on a path and converts its errors.
 *
 * @throws {DiskError | DiskFullError} if a system call fails
 * @throws {LogUnsafePathError} `ERR_RAFT_LOG_UNSAFE_PATH`
 */
export async function onDisk<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action()
  } catch (cause) {
    if (cause instanceof disk.UnsafePathError) {
      throw new LogUnsafePathError(cause.path, cause.reason, { cause })
    }
    if (cause instanceof disk.FolderSyncError) throw diskErrorOf(cause.folder, cause.cause)
    // Errors that do not come from a system call pass through unchanged.
    if (typeof (cause as NodeJS.ErrnoException).syscall !== 'string') throw cause
    throw diskErrorOf(path, cause)
  }
}

export async function syncFolder(folder: string): Promise<void> {
  await onDisk(folder, () => disk.syncFolder(folder))
}

/** Creates a file atomically. It is returned open with `O_DSYNC`, and the caller closes it. */
export async function createWholeFile(
  path: string,
  content: Uint8Array | ((file: FileHandle) => Promise<void>),
): Promise<FileHandle> {
  return await onDisk(path, () => disk.createWholeFile(path, content, { isWriteThrough: true }))
}

/** Removes a file durably. */
export async function removeFile(path: string): Promise<void> {
  await onDisk(path, () => disk.removeFile(path))
}

/**
 * Opens a file with `O_DSYNC`. Returns `undefined` if it does not exist.
 *
 * @throws {LogUnsafePathError} `ERR_RAFT_LOG_UNSAFE_PATH`
 */
export async function openPrivateFile(path: string): Promise<FileHandle | undefined> {
  return await onDisk(path, () => disk.openPrivateFile(path, { access: 'write-through' }))
}

/**
 * Opens or creates a private directory, and returns its real path.
 * @throws {LogUnsafePathError} `ERR_RAFT_LOG_UNSAFE_PATH`
 */
export async function openPrivateFolder(path: string): Promise<string> {
  return await onDisk(path, () => disk.openPrivateFolder(path))
}
