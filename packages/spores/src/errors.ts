import { KnownError } from '@mycelium/interface/errors'
import { quoted } from './quoted.ts'

/** The bytes are not a valid encoding: too long, truncated, not canonical or out of range. */
export class SporesWireError extends KnownError<typeof SporesWireError> {
  static readonly kind = { name: 'SporesWireError', code: 'ERR_SPORES_WIRE' } as const
}

/** The value at a key is not a valid record, or was signed for another key or network. */
export class SporesRecordError extends KnownError<typeof SporesRecordError> {
  static readonly kind = { name: 'SporesRecordError', code: 'ERR_SPORES_RECORD' } as const
  /** The key of the record. */
  readonly key: string
  /** What is wrong with it. */
  readonly why?: string

  constructor(key: string, why: string, options?: ErrorOptions) {
    super(`the record at ${key} is not valid: ${why}`, options)
    this.key = key
    this.why = why
  }
}

/** The directory already holds a group. A second one would split the state. */
export class PrimaryExistsError extends KnownError<typeof PrimaryExistsError> {
  static readonly kind = { name: 'PrimaryExistsError', code: 'ERR_SPORES_EXISTS' } as const
  readonly folder: string

  /** @param group - omitted if the group is being created right now */
  constructor(folder: string, group?: string) {
    const what = group === undefined ? 'a group that is being created' : `the group ${group}`
    super(`the directory ${folder} already holds ${what}`)
    this.folder = folder
  }
}

/** The backup is truncated, altered, or not a backup. */
export class BackupDamagedError extends KnownError<typeof BackupDamagedError> {
  static readonly kind = { name: 'BackupDamagedError', code: 'ERR_SPORES_BACKUP_DAMAGED' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the backup cannot be used: ${why}`, options)
  }
}

/** The leader refused the request. The message says why. */
export class PrimaryRefusedError extends KnownError<typeof PrimaryRefusedError> {
  static readonly kind = { name: 'PrimaryRefusedError', code: 'ERR_SPORES_REFUSED' } as const

  constructor(reason: string) {
    super(`refused: ${reason}`)
  }
}

/** This node is not a replica ("keeper"), so it cannot provide the state. */
export class NotKeeperError extends KnownError<typeof NotKeeperError> {
  static readonly kind = { name: 'NotKeeperError', code: 'ERR_SPORES_NOT_KEEPER' } as const

  constructor() {
    super('this node is not a replica of the shared state')
  }
}

/** A call needs a newer version than some member runs, or is known to run. Nothing was changed. */
export class MixedVersionsError extends KnownError<typeof MixedVersionsError> {
  static readonly kind = { name: 'MixedVersionsError', code: 'ERR_SPORES_MIXED_VERSIONS' } as const

  constructor(reason: string) {
    const calls = 'ttlMs, increment and createToken'
    super(`${calls} need this version on all members, but ${reason}: update or start it`)
  }
}

/** A key cannot be incremented. Nothing was changed. */
export class CounterError extends KnownError<typeof CounterError> {
  static readonly kind = { name: 'CounterError', code: 'ERR_SPORES_COUNTER' } as const
  readonly key: string

  constructor(key: string, why: 'not-integer' | 'overflow') {
    const what = why === 'overflow' ? 'the sum would be' : 'its value is'
    super(`cannot increment ${quoted(key)}, because ${what} no safe integer: put or delete it`)
    this.key = key
  }
}

/** Another open store uses the directory. */
export class StoreInUseError extends KnownError<typeof StoreInUseError> {
  static readonly kind = { name: 'StoreInUseError', code: 'ERR_SPORES_IN_USE' } as const
  readonly directory: string

  constructor(directory: string) {
    super(`another open store uses the directory ${directory}`)
    this.directory = directory
  }
}

/** The directory holds the replica of a node with another key or address. */
export class ForeignDirectoryError extends KnownError<typeof ForeignDirectoryError> {
  static readonly kind = {
    name: 'ForeignDirectoryError',
    code: 'ERR_SPORES_FOREIGN_DIRECTORY',
  } as const
  readonly directory: string
  /** The node that wrote it. */
  readonly owner: string

  constructor(
    directory: string,
    { owner, self }: { readonly owner: string; readonly self: string },
  ) {
    super(`the directory ${directory} holds the replica of ${owner}, but this node is ${self}`)
    this.directory = directory
    this.owner = owner
  }
}

/** No listed member is of the store whose member has made the token. */
export class TokenRefusedError extends KnownError<typeof TokenRefusedError> {
  static readonly kind = { name: 'TokenRefusedError', code: 'ERR_SPORES_TOKEN' } as const

  constructor(members: readonly string[]) {
    super(
      `the token does not fit ${members.join(', ')}: it was made with another secret, the ` +
        'members spell the address differently, or they run a version without clients',
    )
  }
}

/** The lock was not acquired within `waitMs`, and its work did not run. */
export class LockTimeoutError extends KnownError<typeof LockTimeoutError> {
  static readonly kind = { name: 'LockTimeoutError', code: 'ERR_SPORES_LOCK_TIMEOUT' } as const
  readonly lock: string

  constructor(lock: string, waitMs: number) {
    super(`the lock ${lock} was not acquired within the ${waitMs} ms of waitMs`)
    this.lock = lock
  }
}
