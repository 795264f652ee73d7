import { KnownError } from '@mycelium/interface/errors'

/** No volume has this id. */
export class StorageNotFoundError extends KnownError<typeof StorageNotFoundError> {
  static readonly kind = { name: 'StorageNotFoundError', code: 'ERR_STORAGE_NOT_FOUND' } as const
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`there is no volume ${volume}`, options)
    this.volume = volume
  }
}

/** A volume with this id already exists. */
export class StorageExistsError extends KnownError<typeof StorageExistsError> {
  static readonly kind = { name: 'StorageExistsError', code: 'ERR_STORAGE_EXISTS' } as const
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} exists already`, options)
    this.volume = volume
  }
}

/** The volume is open in this engine or is being moved, or another engine uses the directory. */
export class StorageBusyError extends KnownError<typeof StorageBusyError> {
  static readonly kind = { name: 'StorageBusyError', code: 'ERR_STORAGE_BUSY' } as const
  readonly what: string

  constructor(what: string, options?: ErrorOptions) {
    super(`${what} is in use`, options)
    this.what = what
  }
}

/** A node failed to create its replica of a new volume. */
export class StorageCopyError extends KnownError<typeof StorageCopyError> {
  static readonly kind = { name: 'StorageCopyError', code: 'ERR_STORAGE_COPY' } as const
  readonly node: string

  constructor(node: string, why: string, options?: ErrorOptions) {
    super(`${node} cannot store a replica: ${why}`, options)
    this.node = node
  }
}

/** Acknowledged writes may be lost or overwritten, so their writer must restart. */
export class StorageWritesLostError extends KnownError<typeof StorageWritesLostError> {
  static readonly kind = {
    name: 'StorageWritesLostError',
    code: 'ERR_STORAGE_WRITES_LOST',
  } as const
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} may have lost writes or been changed: restart its user`, options)
    this.volume = volume
  }
}

/** The volume's key is missing or wrong. */
export class StorageKeyError extends KnownError<typeof StorageKeyError> {
  static readonly kind = { name: 'StorageKeyError', code: 'ERR_STORAGE_KEY' } as const
  readonly volume: string

  constructor(volume: string, why: string, options?: ErrorOptions) {
    super(`volume ${volume} ${why}`, options)
    this.volume = volume
  }
}

/** A snapshot cannot be taken or read at present. */
export class StorageSnapshotError extends KnownError<typeof StorageSnapshotError> {
  static readonly kind = { name: 'StorageSnapshotError', code: 'ERR_STORAGE_SNAPSHOT' } as const
  readonly volume: string

  constructor(volume: string, why: string, options?: ErrorOptions) {
    super(why, options)
    this.volume = volume
  }
}

/** The network has no Ceph cluster for the engine `ceph`. */
export class StorageNoEngineError extends KnownError<typeof StorageNoEngineError> {
  static readonly kind = { name: 'StorageNoEngineError', code: 'ERR_STORAGE_NO_ENGINE' } as const

  constructor(options?: ErrorOptions) {
    super('this network has no Ceph cluster', options)
  }
}

/** `dataPath` is `native`, but the native data path is not available here. */
export class StorageNoNativeError extends KnownError<typeof StorageNoNativeError> {
  static readonly kind = { name: 'StorageNoNativeError', code: 'ERR_STORAGE_NO_NATIVE' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`no native data path, because ${why}; dataPath 'auto' works without it`, options)
  }
}

/** Too few nodes are eligible for the replicas. */
export class StoragePlacementError extends KnownError<typeof StoragePlacementError> {
  static readonly kind = { name: 'StoragePlacementError', code: 'ERR_STORAGE_PLACEMENT' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the volume cannot be placed: ${why}`, options)
  }
}

/** A record, file or message is corrupt, or has another version. */
export class StorageFormatError extends KnownError<typeof StorageFormatError> {
  static readonly kind = { name: 'StorageFormatError', code: 'ERR_STORAGE_FORMAT' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`storage cannot read this: ${why}`, options)
  }
}

/** The engine is not running. */
export class StorageClosedError extends KnownError<typeof StorageClosedError> {
  static readonly kind = { name: 'StorageClosedError', code: 'ERR_STORAGE_CLOSED' } as const

  constructor(options?: ErrorOptions) {
    super('the storage engine is not running', options)
  }
}
