import { KnownError, messageOf } from '@mycelium/interface/errors'

/** A Raft invariant was violated, because data was lost or the program has a bug. */
export class InvariantError extends KnownError<typeof InvariantError> {
  static readonly kind = { name: 'InvariantError', code: 'ERR_RAFT_INVARIANT' as const }
}

/**
 * This member's log lacks entries that it has acknowledged, so its disk was rolled back. It may
 * have forgotten votes too, and must rejoin as a new member with a new log.
 */
export class LogBehindError extends InvariantError {
  override get name(): string {
    return 'LogBehindError'
  }
}

/** The proposal was rejected and is in no log. Retry later, possibly on another member. */
export class ProposalDroppedError extends KnownError<typeof ProposalDroppedError> {
  static readonly kind = {
    name: 'ProposalDroppedError',
    code: 'ERR_RAFT_PROPOSAL_DROPPED' as const,
  }
  readonly reason:
    | 'no-leader'
    | 'transferring'
    | 'not-a-member'
    | 'log-full'
    | 'not-leader'
    /** The member has stopped, has failed, or was never started. */
    | 'not-running'

  constructor(reason: ProposalDroppedError['reason'], options?: ErrorOptions) {
    super(`the proposal was dropped: ${reason}`, options)
    this.reason = reason
  }
}

/** The outcome of the proposal is unknown. It may have been committed, or may be later. */
export class ProposalUnknownError extends KnownError<typeof ProposalUnknownError> {
  static readonly kind = {
    name: 'ProposalUnknownError',
    code: 'ERR_RAFT_PROPOSAL_UNKNOWN' as const,
  }

  constructor(options?: ErrorOptions) {
    super('the outcome of the proposal is unknown: the member lost leadership', options)
  }
}

/** A linearizable read was dropped. Retry it. */
export class ReadDroppedError extends KnownError<typeof ReadDroppedError> {
  static readonly kind = { name: 'ReadDroppedError', code: 'ERR_RAFT_READ_DROPPED' as const }

  constructor(options?: ErrorOptions) {
    super(
      'the read was dropped: too many are waiting, or the member is stopped or removed',
      options,
    )
  }
}

/** A membership change is invalid in the current configuration, or another one is pending. */
export class MembershipChangeError extends KnownError<typeof MembershipChangeError> {
  static readonly kind = {
    name: 'MembershipChangeError',
    code: 'ERR_RAFT_MEMBERSHIP_CHANGE' as const,
  }
}

/** The input is malformed: too long, truncated, not canonical or out of range. */
export class WireError extends KnownError<typeof WireError> {
  static readonly kind = { name: 'WireError', code: 'ERR_RAFT_WIRE' as const }
}

/**
 * A chunk of a long message was rejected: it is out of order, exceeds a limit, or is for another
 * group. The sender receives the code and starts over later.
 */
export class StreamError extends KnownError<typeof StreamError> {
  static readonly kind = { name: 'StreamError', code: 'ERR_RAFT_STREAM' as const }
}

/**
 * The log has damage that a crash cannot explain. It must not be used, because acknowledged entries
 * may be lost. The member must rejoin as a new one, with an empty directory.
 */
export class LogCorruptError extends KnownError<typeof LogCorruptError> {
  static readonly kind = { name: 'LogCorruptError', code: 'ERR_RAFT_LOG_CORRUPT' as const }
  readonly file: string
  /** The offset of the first invalid byte. */
  readonly offset: number

  constructor(file: string, offset: number, why?: string, options?: ErrorOptions) {
    super(`${file} is damaged at byte ${offset}${why === undefined ? '' : `: ${why}`}`, options)
    this.file = file
    this.offset = offset
  }
}

/** A log file is missing. As with {@link LogCorruptError}, the log must not be used. */
export class LogIncompleteError extends KnownError<typeof LogIncompleteError> {
  static readonly kind = { name: 'LogIncompleteError', code: 'ERR_RAFT_LOG_INCOMPLETE' as const }
  /** The name of the missing file. */
  readonly file: string

  constructor(file: string, why: string) {
    super(`${file} is missing: ${why}`)
    this.file = file
  }
}

/** The log's directory has a file that does not belong there, such as another member's. */
export class LogForeignError extends KnownError<typeof LogForeignError> {
  static readonly kind = { name: 'LogForeignError', code: 'ERR_RAFT_LOG_FOREIGN' as const }
  readonly file: string

  constructor(file: string, why: string) {
    super(`${file} does not belong here: ${why}`)
    this.file = file
  }
}

/** A log file has a format version that this release does not support. */
export class LogVersionError extends KnownError<typeof LogVersionError> {
  static readonly kind = { name: 'LogVersionError', code: 'ERR_RAFT_LOG_VERSION' as const }
  readonly file: string
  readonly version: number

  constructor(file: string, { version, known }: { version: number; known: number }) {
    super(`${file} has version ${version}, but only ${known} is supported`)
    this.file = file
    this.version = version
  }
}

/** The log is already open, in this process or another. */
export class LogLockedError extends KnownError<typeof LogLockedError> {
  static readonly kind = { name: 'LogLockedError', code: 'ERR_RAFT_LOG_LOCKED' as const }
  readonly folder: string

  constructor(folder: string) {
    super(`${folder} is in use`)
    this.folder = folder
  }
}

/** A path is unsafe for a log: it is not a directory or file private to this user. */
export class LogUnsafePathError extends KnownError<typeof LogUnsafePathError> {
  static readonly kind = { name: 'LogUnsafePathError', code: 'ERR_RAFT_LOG_UNSAFE_PATH' as const }
  readonly path: string

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`${path} is not safe: ${why}`, options)
    this.path = path
  }
}

/**
 * A read or write failed. The last write is in doubt, so the log stops. When reopened, it holds
 * every record that was reported durable.
 */
export class DiskError extends KnownError<typeof DiskError> {
  static readonly kind = { name: 'DiskError', code: 'ERR_RAFT_DISK' as const }
  readonly path: string

  constructor(path: string, options?: ErrorOptions) {
    super(`disk I/O failed at ${path}: ${messageOf(options?.cause)}`, options)
    this.path = path
  }
}

/** The disk is full, or the user's quota is exhausted. */
export class DiskFullError extends KnownError<typeof DiskFullError> {
  static readonly kind = { name: 'DiskFullError', code: 'ERR_RAFT_DISK_FULL' as const }
  readonly path: string

  constructor(path: string, options?: ErrorOptions) {
    super(`no room for ${path}: ${messageOf(options?.cause)}`, options)
    this.path = path
  }
}
