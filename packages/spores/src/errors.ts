import { KnownError } from '@mycelium/interface/errors'

/** Bytes that no encoder of ours has written: too long, cut off, not canonical, out of range. */
export class SporesWireError extends KnownError<typeof SporesWireError> {
  static readonly kind = { name: 'SporesWireError', code: 'ERR_SPORES_WIRE' } as const
}

/** What stands at a place of the state is no record, or one of another place or network. */
export class SporesRecordError extends KnownError<typeof SporesRecordError> {
  static readonly kind = { name: 'SporesRecordError', code: 'ERR_SPORES_RECORD' } as const
  /** Where it stands. */
  readonly key: string

  constructor(key: string, why: string, options?: ErrorOptions) {
    super(`the record at ${key} is not valid: ${why}`, options)
    this.key = key
  }
}

/** The folder holds a group already: a second one would be a second truth. */
export class PrimaryExistsError extends KnownError<typeof PrimaryExistsError> {
  static readonly kind = { name: 'PrimaryExistsError', code: 'ERR_SPORES_EXISTS' } as const
  readonly folder: string

  /** @param group - absent: it is being made just now */
  constructor(folder: string, group?: string) {
    const what = group === undefined ? 'a group is being made in' : `the group ${group} is in`
    super(`${what} ${folder} already`)
    this.folder = folder
  }
}

/** A backup that is cut off, changed, or none. */
export class BackupDamagedError extends KnownError<typeof BackupDamagedError> {
  static readonly kind = { name: 'BackupDamagedError', code: 'ERR_SPORES_BACKUP_DAMAGED' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the backup cannot be used: ${why}`, options)
  }
}

/** The leader does not do what was asked of it; the message says why. */
export class PrimaryRefusedError extends KnownError<typeof PrimaryRefusedError> {
  static readonly kind = { name: 'PrimaryRefusedError', code: 'ERR_SPORES_REFUSED' } as const

  constructor(reason: string) {
    super(`refused: ${reason}`)
  }
}

/** This node keeps no part of the state, so it cannot give it. */
export class NotKeeperError extends KnownError<typeof NotKeeperError> {
  static readonly kind = { name: 'NotKeeperError', code: 'ERR_SPORES_NOT_KEEPER' } as const

  constructor() {
    super('this node keeps no part of the state')
  }
}
