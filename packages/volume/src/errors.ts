import { KnownError } from '@mycelium/interface/errors'

/** The volume is already open, in this or another process. */
export class VolumeLockedError extends KnownError<typeof VolumeLockedError> {
  static readonly kind = { name: 'VolumeLockedError', code: 'ERR_VOLUME_LOCKED' } as const
  readonly folder: string

  constructor(folder: string, options?: ErrorOptions) {
    super(`the volume in ${folder} is in use`, options)
    this.folder = folder
  }
}

/** The volume does not exist, and no size was given to create it. */
export class VolumeNotFoundError extends KnownError<typeof VolumeNotFoundError> {
  static readonly kind = { name: 'VolumeNotFoundError', code: 'ERR_VOLUME_NOT_FOUND' } as const
  readonly folder: string

  constructor(folder: string, options?: ErrorOptions) {
    super(`there is no volume in ${folder}`, options)
    this.folder = folder
  }
}

/** A file of the volume is unreadable or has another version, or it has snapshots to protect. */
export class VolumeFormatError extends KnownError<typeof VolumeFormatError> {
  static readonly kind = { name: 'VolumeFormatError', code: 'ERR_VOLUME_FORMAT' } as const
  readonly path: string

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`${path} cannot be used: ${why}`, options)
    this.path = path
  }
}

/** The volume already has a snapshot of that name. */
export class SnapshotExistsError extends KnownError<typeof SnapshotExistsError> {
  static readonly kind = {
    name: 'SnapshotExistsError',
    code: 'ERR_VOLUME_SNAPSHOT_EXISTS',
  } as const

  constructor(volume: string, snapshot: string) {
    super(`volume ${volume} already has a snapshot ${snapshot}`)
  }
}

/** The snapshot never existed, was removed, or was dropped for lack of space. */
export class SnapshotNotFoundError extends KnownError<typeof SnapshotNotFoundError> {
  static readonly kind = {
    name: 'SnapshotNotFoundError',
    code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND',
  } as const

  constructor(volume: string, snapshot: string) {
    super(`volume ${volume} has no snapshot ${snapshot}`)
  }
}
