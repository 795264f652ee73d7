import { KnownError, messageOf } from '@mycelium/interface/errors'

/** Something that Raft rules out has happened: data was lost, or the program has a fault. */
export class InvariantError extends KnownError<typeof InvariantError> {
  static readonly kind = { name: 'InvariantError', code: 'ERR_RAFT_INVARIANT' as const }
}

/** The leader knows that this member has acknowledged what its log lacks: its disk was put back to
 * an earlier state. It may have forgotten votes too, so it returns as a new one, with a new log. */
export class LogBehindError extends InvariantError {
  override get name(): string {
    return 'LogBehindError'
  }
}

/** The proposal was not taken, and is in no log. Try again later, perhaps elsewhere. */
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
    /** The member was stopped, or has failed, or was not started. */
    | 'not-running'

  constructor(reason: ProposalDroppedError['reason'], options?: ErrorOptions) {
    super(`the proposal was dropped: ${reason}`, options)
    this.reason = reason
  }
}

/** Nobody here knows any more what becomes of the proposal: it may be agreed on, now or later. */
export class ProposalUnknownError extends KnownError<typeof ProposalUnknownError> {
  static readonly kind = {
    name: 'ProposalUnknownError',
    code: 'ERR_RAFT_PROPOSAL_UNKNOWN' as const,
  }

  constructor(options?: ErrorOptions) {
    super('the member ceased to lead before it knew what became of the proposal', options)
  }
}

/** The question when the state may be read was dropped: ask again. */
export class ReadDroppedError extends KnownError<typeof ReadDroppedError> {
  static readonly kind = { name: 'ReadDroppedError', code: 'ERR_RAFT_READ_DROPPED' as const }

  constructor(options?: ErrorOptions) {
    super('the read was dropped: too many wait, or the member does not run or was removed', options)
  }
}

/** A change that makes no sense in the present configuration, or comes too early. */
export class MembershipChangeError extends KnownError<typeof MembershipChangeError> {
  static readonly kind = {
    name: 'MembershipChangeError',
    code: 'ERR_RAFT_MEMBERSHIP_CHANGE' as const,
  }
}

/** Bytes that no encoder of ours has written: too long, cut off, not canonical, out of range. */
export class WireError extends KnownError<typeof WireError> {
  static readonly kind = { name: 'WireError', code: 'ERR_RAFT_WIRE' as const }
}

/** A piece of a long message was not taken: it does not follow the one before, there is too much
 * under way, or it is for another group. The sender sees the code, and begins anew later. */
export class StreamError extends KnownError<typeof StreamError> {
  static readonly kind = { name: 'StreamError', code: 'ERR_RAFT_STREAM' as const }
}

/** A log on disk is damaged where a crash cannot have done it. It must not be used: entries that
 * were acknowledged may be lost. The member returns as a new one, with an empty folder. */
export class LogCorruptError extends KnownError<typeof LogCorruptError> {
  static readonly kind = { name: 'LogCorruptError', code: 'ERR_RAFT_LOG_CORRUPT' as const }
  readonly file: string
  /** Of the first byte that does not fit. */
  readonly offset: number

  constructor(file: string, offset: number, why?: string, options?: ErrorOptions) {
    super(`${file} is damaged at byte ${offset}${why === undefined ? '' : `: ${why}`}`, options)
    this.file = file
    this.offset = offset
  }
}

/** A file of a log is missing. As {@link LogCorruptError}: the log must not be used. */
export class LogIncompleteError extends KnownError<typeof LogIncompleteError> {
  static readonly kind = { name: 'LogIncompleteError', code: 'ERR_RAFT_LOG_INCOMPLETE' as const }
  /** What is missing. */
  readonly file: string

  constructor(file: string, why: string) {
    super(`${file} is missing: ${why}`)
    this.file = file
  }
}

/** A file lies in the folder of a log and does not belong there: a copy, or another member's. */
export class LogForeignError extends KnownError<typeof LogForeignError> {
  static readonly kind = { name: 'LogForeignError', code: 'ERR_RAFT_LOG_FOREIGN' as const }
  readonly file: string

  constructor(file: string, why: string) {
    super(`${file} does not belong here: ${why}`)
    this.file = file
  }
}

/** A file of a log has a format that this version of the program does not know. */
export class LogVersionError extends KnownError<typeof LogVersionError> {
  static readonly kind = { name: 'LogVersionError', code: 'ERR_RAFT_LOG_VERSION' as const }
  readonly file: string
  readonly version: number

  constructor(file: string, { version, known }: { version: number; known: number }) {
    super(`${file} has version ${version}, known is ${known}`)
    this.file = file
    this.version = version
  }
}

/** Another process, or another part of this one, has the log open. */
export class LogLockedError extends KnownError<typeof LogLockedError> {
  static readonly kind = { name: 'LogLockedError', code: 'ERR_RAFT_LOG_LOCKED' as const }
  readonly folder: string

  constructor(folder: string) {
    super(`${folder} is in use`)
    this.folder = folder
  }
}

/** A path is not what a log may lie in: not a folder or file of this user alone. */
export class LogUnsafePathError extends KnownError<typeof LogUnsafePathError> {
  static readonly kind = { name: 'LogUnsafePathError', code: 'ERR_RAFT_LOG_UNSAFE_PATH' as const }
  readonly path: string

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`${path} is not safe: ${why}`, options)
    this.path = path
  }
}

/** The disk failed to read or to write. What it was told last is in doubt, so a log that it was
 * told is not used any more; opened again, it holds all that was called back. */
export class DiskError extends KnownError<typeof DiskError> {
  static readonly kind = { name: 'DiskError', code: 'ERR_RAFT_DISK' as const }
  readonly path: string

  constructor(path: string, options?: ErrorOptions) {
    super(`the disk fails at ${path}: ${messageOf(options?.cause)}`, options)
    this.path = path
  }
}

/** No room on the disk, or no more of it for this user. */
export class DiskFullError extends KnownError<typeof DiskFullError> {
  static readonly kind = { name: 'DiskFullError', code: 'ERR_RAFT_DISK_FULL' as const }
  readonly path: string

  constructor(path: string, options?: ErrorOptions) {
    super(`no room for ${path}: ${messageOf(options?.cause)}`, options)
    this.path = path
  }
}
