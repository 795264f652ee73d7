import { KnownError } from '@mycelium/interface/errors'

/** The target is unreachable or full, or refuses access. `cause` is the error of the file store. */
export class BackupTargetError extends KnownError<typeof BackupTargetError> {
  static readonly kind = { name: 'BackupTargetError', code: 'ERR_BACKUP_TARGET' } as const
  readonly reason: 'unavailable' | 'denied' | 'full'

  constructor(reason: BackupTargetError['reason'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.reason = reason
  }
}

/** The target has no repository, or the repository has no such backup. */
export class BackupNotFoundError extends KnownError<typeof BackupNotFoundError> {
  static readonly kind = { name: 'BackupNotFoundError', code: 'ERR_BACKUP_NOT_FOUND' } as const

  constructor(what: string, url: string) {
    super(`there is no ${what} at ${url}`)
  }
}

/** The call would overwrite a repository, a local file, or the data of a volume. */
export class BackupExistsError extends KnownError<typeof BackupExistsError> {
  static readonly kind = { name: 'BackupExistsError', code: 'ERR_BACKUP_EXISTS' } as const
}

/** The passphrase opens none of the repository's keys. */
export class BackupPassphraseError extends KnownError<typeof BackupPassphraseError> {
  static readonly kind = { name: 'BackupPassphraseError', code: 'ERR_BACKUP_PASSPHRASE' } as const

  constructor(url: string) {
    super(`the passphrase does not open the repository at ${url}`)
  }
}

/** restic has locked the repository exclusively, or the lock of this backup was removed. */
export class BackupLockedError extends KnownError<typeof BackupLockedError> {
  static readonly kind = { name: 'BackupLockedError', code: 'ERR_BACKUP_LOCKED' } as const
}

/** A file of the repository is missing, or differs from what was written. */
export class BackupDamagedError extends KnownError<typeof BackupDamagedError> {
  static readonly kind = { name: 'BackupDamagedError', code: 'ERR_BACKUP_DAMAGED' } as const
  /** The path of the file or directory in the repository. */
  readonly path: string

  constructor(url: string, path: string, why: string, options?: ErrorOptions) {
    super(`the repository at ${url} is damaged: ${path} ${why}`, options)
    this.path = path
  }
}

/** The repository or a backup has a format that this version does not read. */
export class BackupFormatError extends KnownError<typeof BackupFormatError> {
  static readonly kind = { name: 'BackupFormatError', code: 'ERR_BACKUP_FORMAT' } as const
}

/** A program that pruning and repairing need is not installed. */
export class BackupNoResticError extends KnownError<typeof BackupNoResticError> {
  static readonly kind = { name: 'BackupNoResticError', code: 'ERR_BACKUP_NO_RESTIC' } as const
  readonly program: 'restic' | 'rclone'

  constructor(program: BackupNoResticError['program']) {
    super(`${program} is not installed`, { remedy: `sudo apt-get install ${program}` })
    this.program = program
  }
}

/** restic or rclone has failed. The message ends with its last lines. */
export class BackupResticError extends KnownError<typeof BackupResticError> {
  static readonly kind = { name: 'BackupResticError', code: 'ERR_BACKUP_RESTIC' } as const
}

/** The files of a disk cannot be read. */
export class BackupFileSystemError extends KnownError<typeof BackupFileSystemError> {
  static readonly kind = { name: 'BackupFileSystemError', code: 'ERR_BACKUP_FILE_SYSTEM' } as const
  readonly reason: 'damaged' | 'unsupported'

  constructor(reason: BackupFileSystemError['reason'], why: string) {
    super(`the file system is ${reason}: ${why}. Restore the whole disk instead`)
    this.reason = reason
  }
}

/** A disk has no such file or directory. The message says what its parent has. */
export class BackupNoPathError extends KnownError<typeof BackupNoPathError> {
  static readonly kind = { name: 'BackupNoPathError', code: 'ERR_BACKUP_NO_PATH' } as const

  constructor(path: string, why: string) {
    super(`there is no ${path}: ${why}`)
  }
}
