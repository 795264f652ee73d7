import { KnownError } from '@mycelium/interface/errors'

/** Someone else holds the lease, and the caller chose not to wait. */
export class LeaseHeldError extends KnownError<typeof LeaseHeldError> {
  static readonly kind = { name: 'LeaseHeldError', code: 'ERR_LEASE_HELD' } as const
  readonly lease: string

  constructor(lease: string, options?: ErrorOptions) {
    super(`lease ${lease} is already held`, options)
    this.lease = lease
  }
}

/** The holder or record changed since the expected version. Read the lease and decide again. */
export class LeaseChangedError extends KnownError<typeof LeaseChangedError> {
  static readonly kind = { name: 'LeaseChangedError', code: 'ERR_LEASE_CHANGED' } as const
  readonly lease: string

  constructor(lease: string, options?: ErrorOptions) {
    super(`lease ${lease} changed since the expected version`, options)
    this.lease = lease
  }
}

/** The grantor is unreachable or cannot persist the request. The request had no effect. */
export class LeaseUnavailableError extends KnownError<typeof LeaseUnavailableError> {
  static readonly kind = { name: 'LeaseUnavailableError', code: 'ERR_LEASE_UNAVAILABLE' } as const
  readonly lease: string

  constructor(lease: string, options?: ErrorOptions) {
    super(`the grantor of lease ${lease} is not available`, options)
    this.lease = lease
  }
}

/** The change may or may not have happened. Read the lease to find out. */
export class LeaseOutcomeUnknownError extends KnownError<typeof LeaseOutcomeUnknownError> {
  static readonly kind = {
    name: 'LeaseOutcomeUnknownError',
    code: 'ERR_LEASE_OUTCOME_UNKNOWN',
  } as const
  readonly lease: string

  constructor(lease: string, options?: ErrorOptions) {
    super(`it is unknown whether the change of lease ${lease} happened`, options)
    this.lease = lease
  }
}

/** The lease has ended for good. `loss` gives the cause. */
export class LeaseLostError extends KnownError<typeof LeaseLostError> {
  static readonly kind = { name: 'LeaseLostError', code: 'ERR_LEASE_LOST' } as const
  readonly lease: string
  /** `expired`, `refused`, `transferred`, `released` or `abandoned` (disposed). */
  readonly loss: string

  constructor(lease: string, loss: string, options?: ErrorOptions) {
    super(`lease ${lease} has ended: ${loss}`, options)
    this.lease = lease
    this.loss = loss
  }
}

/** The grantor has reached its limit on names, or on the waiters or watchers of one lease. */
export class LeaseFullError extends KnownError<typeof LeaseFullError> {
  static readonly kind = { name: 'LeaseFullError', code: 'ERR_LEASE_FULL' } as const
  readonly lease: string

  /** @param options - `limit` says which limit it is, if that is known */
  constructor(lease: string, options?: ErrorOptions & { readonly limit?: string }) {
    const limit =
      options?.limit ??
      'too many leases are in use, in all or by this client, or too many wait for or watch this one'
    super(`a limit is reached, so the request for lease ${lease} is refused: ${limit}`, options)
    this.lease = lease
  }
}

/** The client or server was stopped. */
export class LeaseClosedError extends KnownError<typeof LeaseClosedError> {
  static readonly kind = { name: 'LeaseClosedError', code: 'ERR_LEASE_CLOSED' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`the ${what} is stopped`, options)
  }
}

/** The peer sent a malformed frame. */
export class LeaseFrameError extends KnownError<typeof LeaseFrameError> {
  static readonly kind = { name: 'LeaseFrameError', code: 'ERR_LEASE_FRAME' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`malformed lease frame: ${what}`, options)
  }
}

/** Durable data in the lease server's log is damaged. The server does not guess at its content. */
export class LeaseLogCorruptError extends KnownError<typeof LeaseLogCorruptError> {
  static readonly kind = { name: 'LeaseLogCorruptError', code: 'ERR_LEASE_LOG_CORRUPT' } as const
  readonly path: string
  /** The byte offset at which the damage begins. */
  readonly offset: number

  constructor(path: string, offset: number, what: string, options?: ErrorOptions) {
    super(`${path} is damaged at byte ${offset}: ${what}`, options)
    this.path = path
    this.offset = offset
  }
}

/** Another lease server is using the directory. */
export class LeaseFolderLockedError extends KnownError<typeof LeaseFolderLockedError> {
  static readonly kind = {
    name: 'LeaseFolderLockedError',
    code: 'ERR_LEASE_FOLDER_LOCKED',
  } as const
  readonly folder: string

  constructor(folder: string, options?: ErrorOptions) {
    super(`${folder} is used by another lease server`, options)
    this.folder = folder
  }
}

/** A record could not be written. With `doubt`, it may still appear after a restart. */
export class LeaseLogWriteError extends KnownError<typeof LeaseLogWriteError> {
  static readonly kind = { name: 'LeaseLogWriteError', code: 'ERR_LEASE_LOG_WRITE' } as const
  readonly path: string
  readonly doubt: boolean

  constructor(path: string, doubt: boolean, options?: ErrorOptions) {
    super(`cannot write ${path}${doubt ? ', and it is not known what was written' : ''}`, options)
    this.path = path
    this.doubt = doubt
  }
}
