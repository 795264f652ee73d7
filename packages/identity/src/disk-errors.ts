import { KnownError } from '@mycelium/interface/errors'

/** Another process, or another object in this one, is using the directory. */
export class IdentityLockedError extends KnownError<typeof IdentityLockedError> {
  static readonly kind = { name: 'IdentityLockedError', code: 'ERR_IDENTITY_LOCKED' } as const
  readonly folder: string
  constructor(folder: string, options?: ErrorOptions) {
    super(`${folder} is in use by another process`, options)
    this.folder = folder
  }
}

/** Other users could read or replace secrets, or a path has the wrong file type. */
export class IdentityUnsafePathError extends KnownError<typeof IdentityUnsafePathError> {
  static readonly kind = {
    name: 'IdentityUnsafePathError',
    code: 'ERR_IDENTITY_UNSAFE_PATH',
  } as const
  readonly path: string
  constructor(path: string, what: string, options?: ErrorOptions) {
    super(`${path} is not safe to use: ${what}`, options)
    this.path = path
  }
}

/** Durable data is missing or has changed. Nothing was repaired or deleted. */
export class IdentityDamagedError extends KnownError<typeof IdentityDamagedError> {
  static readonly kind = { name: 'IdentityDamagedError', code: 'ERR_IDENTITY_DAMAGED' } as const
  readonly path: string
  /** The byte offset of the damage. */
  readonly offset: number
  constructor(path: string, offset: number, what: string, options?: ErrorOptions) {
    super(`${path} is damaged at byte ${offset}: ${what}`, options)
    this.path = path
    this.offset = offset
  }
}

/** A write to the disk failed. */
export class IdentityWriteError extends KnownError<typeof IdentityWriteError> {
  static readonly kind = { name: 'IdentityWriteError', code: 'ERR_IDENTITY_WRITE' } as const
  readonly path: string
  /** True if it is unknown what a restart will find. Nothing more is written until then. */
  readonly doubt: boolean
  constructor(path: string, doubt: boolean, options?: ErrorOptions) {
    const what = doubt ? 'it is not known whether the disk holds it' : 'nothing was changed'
    // Strip the system call and its path, which Node appends after a comma.
    const why =
      options?.cause instanceof Error && options.cause.message.replace(/, \w+( '.*)?$/, '')
    super(`cannot write ${path}: ${why ? `${why}; ` : ''}${what}`, options)
    this.path = path
    this.doubt = doubt
  }
}

/** A limit on stored data or pending calls is reached. */
export class IdentityFullError extends KnownError<typeof IdentityFullError> {
  static readonly kind = { name: 'IdentityFullError', code: 'ERR_IDENTITY_FULL' } as const
  readonly what: string
  readonly max: number
  constructor(what: string, max: number, options?: ErrorOptions) {
    super(`limit reached: at most ${max} ${what}`, options)
    this.what = what
    this.max = max
  }
}

/** The store or log is already closed. */
export class IdentityClosedError extends KnownError<typeof IdentityClosedError> {
  static readonly kind = { name: 'IdentityClosedError', code: 'ERR_IDENTITY_CLOSED' } as const
  constructor(what: string, options?: ErrorOptions) {
    super(`the ${what} is closed`, options)
  }
}

/** A file is not a key file of the expected kind. */
export class KeyFileForeignError extends KnownError<typeof KeyFileForeignError> {
  static readonly kind = { name: 'KeyFileForeignError', code: 'ERR_IDENTITY_KEY_FOREIGN' } as const
  constructor(what: string, options?: ErrorOptions) {
    super(`this is not the expected key file: ${what}`, options)
  }
}

/** A key file has changed since it was written. */
export class KeyFileDamagedError extends KnownError<typeof KeyFileDamagedError> {
  static readonly kind = { name: 'KeyFileDamagedError', code: 'ERR_IDENTITY_KEY_DAMAGED' } as const
  constructor(what: string, options?: ErrorOptions) {
    super(`the key file is damaged: ${what}`, options)
  }
}

/** The key file is encrypted, and no passphrase was given. */
export class PassphraseMissingError extends KnownError<typeof PassphraseMissingError> {
  static readonly kind = {
    name: 'PassphraseMissingError',
    code: 'ERR_IDENTITY_PASSPHRASE_MISSING',
  } as const
  constructor(options?: ErrorOptions) {
    super('the key file is encrypted: its passphrase is needed', options)
  }
}

/** The file is intact, but was encrypted with another passphrase. */
export class PassphraseWrongError extends KnownError<typeof PassphraseWrongError> {
  static readonly kind = {
    name: 'PassphraseWrongError',
    code: 'ERR_IDENTITY_PASSPHRASE_WRONG',
  } as const
  constructor(options?: ErrorOptions) {
    super('wrong passphrase, or somebody changed the file', options)
  }
}

/** The audit log differs from what this node wrote. Nothing was repaired or deleted. */
export class AuditDamagedError extends KnownError<typeof AuditDamagedError> {
  static readonly kind = { name: 'AuditDamagedError', code: 'ERR_IDENTITY_AUDIT_DAMAGED' } as const
  readonly path: string
  readonly offset: number
  constructor(path: string, offset: number, what: string, options?: ErrorOptions) {
    super(`audit log ${path} is damaged at byte ${offset}: ${what}`, options)
    this.path = path
    this.offset = offset
  }
}

/** A file is not an identity backup, is damaged, or has a newer version. */
export class BackupForeignError extends KnownError<typeof BackupForeignError> {
  static readonly kind = {
    name: 'BackupForeignError',
    code: 'ERR_IDENTITY_BACKUP_FOREIGN',
  } as const
  constructor(why: string, options?: ErrorOptions) {
    super(`this is not a readable identity backup: ${why}`, options)
  }
}

/** A restore would overwrite a node that is already a member. */
export class BackupNotEmptyError extends KnownError<typeof BackupNotEmptyError> {
  static readonly kind = {
    name: 'BackupNotEmptyError',
    code: 'ERR_IDENTITY_BACKUP_NOT_EMPTY',
  } as const
  constructor(options?: ErrorOptions) {
    super('this node is a member of a network already: leave it first', options)
  }
}
