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

/** The volume's header is unreadable or has another version. */
export class VolumeFormatError extends KnownError<typeof VolumeFormatError> {
  static readonly kind = { name: 'VolumeFormatError', code: 'ERR_VOLUME_FORMAT' } as const
  readonly path: string

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`${path} cannot be used: ${why}`, options)
    this.path = path
  }
}
