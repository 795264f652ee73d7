import { KnownError } from '@mycelium/interface/errors'

/** Another server is listening in the directory. */
export class NbdFolderLockedError extends KnownError<typeof NbdFolderLockedError> {
  static readonly kind = { name: 'NbdFolderLockedError', code: 'ERR_NBD_FOLDER_LOCKED' } as const
  readonly folder: string

  constructor(folder: string, options?: ErrorOptions) {
    super(`another server uses ${folder}`, options)
    this.folder = folder
  }
}

/** The server was stopped. */
export class NbdClosedError extends KnownError<typeof NbdClosedError> {
  static readonly kind = { name: 'NbdClosedError', code: 'ERR_NBD_CLOSED' } as const

  constructor(options?: ErrorOptions) {
    super('the server is stopped', options)
  }
}
