import { KnownError } from '@mycelium/interface/errors'

/** Other users could read or replace a path, or it is not a regular file or directory. */
export class UnsafePathError extends KnownError<typeof UnsafePathError> {
  static readonly kind = { name: 'UnsafePathError', code: 'ERR_DISK_UNSAFE_PATH' } as const
  readonly path: string
  /** A human-readable description of the problem. */
  readonly reason: string

  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is not safe to use: ${reason}`, options)
    this.path = path
    this.reason = reason
  }
}

/** The fsync of a directory failed. A restart may find either the old or the new entry. */
export class FolderSyncError extends KnownError<typeof FolderSyncError> {
  static readonly kind = { name: 'FolderSyncError', code: 'ERR_DISK_FOLDER_SYNC' } as const
  readonly folder: string

  /** @param options - with the system's error as `cause` */
  constructor(folder: string, options?: ErrorOptions) {
    super(`cannot flush ${folder}`, options)
    this.folder = folder
  }
}
