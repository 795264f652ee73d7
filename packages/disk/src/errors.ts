import { KnownError } from '@mycelium/interface/errors'

/** Others could read or replace what lies there, or it is no ordinary file or folder. */
export class UnsafePathError extends KnownError<typeof UnsafePathError> {
  static readonly kind = { name: 'UnsafePathError', code: 'ERR_DISK_UNSAFE_PATH' } as const
  readonly path: string
  /** What is wrong with it, for people. */
  readonly reason: string

  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is not safe to use: ${reason}`, options)
    this.path = path
    this.reason = reason
  }
}

/** A folder could not be flushed: nobody knows which of two names a restart will find. */
export class FolderSyncError extends KnownError<typeof FolderSyncError> {
  static readonly kind = { name: 'FolderSyncError', code: 'ERR_DISK_FOLDER_SYNC' } as const
  readonly folder: string

  /** @param options - with the system's error as `cause` */
  constructor(folder: string, options?: ErrorOptions) {
    super(`cannot flush ${folder}`, options)
    this.folder = folder
  }
}
