import type { FencingEpoch, NodeId, Revision } from './base.ts'
import { advise, type Advised } from './remedy.ts'

export {
  advise,
  type Advised,
  advisedOf,
  joinClauses,
  prefixed,
  quoteForeign,
  toDo,
  withoutRemedy,
} from './remedy.ts'

export interface RemedyOptions extends ErrorOptions {
  /** What to do about the error. */
  readonly remedy?: string | undefined
}

/** An error a caller may branch on. Match `code`, never `message`. */
export abstract class CodedError<Code extends string = string> extends Error {
  abstract override get name(): string
  abstract readonly code: Code
  /** What to do about it, if that is known. The message shows it too. */
  declare readonly remedy?: string

  /** @param said - the cause, to which `options.remedy` is added, or a message with its remedy */
  constructor(said: string | Advised = '', options?: RemedyOptions) {
    const { message, remedy } = typeof said === 'string' ? advise(said, options?.remedy) : said
    super(message, options)
    if (remedy !== undefined) this.remedy = remedy
  }
}

/** An error class whose instances all have the same name and code. */
export interface KnownErrorClass {
  readonly kind: { readonly name: string; readonly code: string }
}

/**
 * The base class for an error with one cause. A subclass declares its name and code in one line:
 *
 * ```ts
 * class FullError extends KnownError<typeof FullError> {
 *   static readonly kind = { name: 'FullError', code: 'ERR_FULL' } as const
 * }
 * ```
 *
 * The name is spelt out because a minifier renames classes. This is not a class factory,
 * because `isolatedDeclarations` allows no call after `extends`.
 */
export abstract class KnownError<Class extends KnownErrorClass> extends CodedError<
  Class['kind']['code']
> {
  readonly code: Class['kind']['code'] = kindOf(this).code

  /** This is a getter because the first line of `stack` is written before fields are set. */
  override get name(): Class['kind']['name'] {
    return kindOf(this).name
  }
}

/** Returns the message of a caught value. A value that is not an `Error` is converted to text. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Returns a `catch` handler that turns errors with these codes into undefined. */
export function ignoring(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes((error as { readonly code?: string } | undefined)?.code ?? '')) throw error
  }
}

/** Returns a caught value as an `Error`. Any other value becomes the message of a new one. */
export function errorOf(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}

function kindOf(error: Error): KnownErrorClass['kind'] {
  // `KnownError` itself has no `kind`, but inspecting its prototype still calls the getter.
  return (error.constructor as Partial<KnownErrorClass>).kind ?? { name: 'KnownError', code: '' }
}

/**
 * The peer's process died, or an outage outlasted the grace period. Messages in flight may be lost.
 */
export class BulkSessionLostError extends KnownError<typeof BulkSessionLostError> {
  static readonly kind = { name: 'BulkSessionLostError', code: 'ERR_BULK_SESSION_LOST' } as const
  readonly remote: NodeId
  readonly purpose: string

  constructor(remote: NodeId, purpose: string, why: string, options?: ErrorOptions) {
    super(`session ${purpose} with ${remote} is lost: ${why}`, options)
    this.remote = remote
    this.purpose = purpose
  }
}

/** The channel, or its sending half, was closed by this side or the other. */
export class BulkClosedError extends KnownError<typeof BulkClosedError> {
  static readonly kind = { name: 'BulkClosedError', code: 'ERR_BULK_CLOSED' } as const

  constructor(purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} is closed`, options)
  }
}

/** `receive` or `source` was used before: a channel has one consumer. */
export class BulkConsumedError extends KnownError<typeof BulkConsumedError> {
  static readonly kind = { name: 'BulkConsumedError', code: 'ERR_BULK_CONSUMED' } as const

  constructor(purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} already has its one consumer`, options)
  }
}

/** Too many `send` calls are waiting for buffer space. */
export class BulkQueueFullError extends KnownError<typeof BulkQueueFullError> {
  static readonly kind = { name: 'BulkQueueFullError', code: 'ERR_BULK_QUEUE_FULL' } as const
  readonly waitingMax: number

  constructor(purpose: string, waitingMax: number, options?: ErrorOptions) {
    super(`channel ${purpose}: ${waitingMax} send calls are already waiting`, options)
    this.waitingMax = waitingMax
  }
}

/** The peer called `abort`. */
export class BulkAbortedError extends KnownError<typeof BulkAbortedError> {
  static readonly kind = { name: 'BulkAbortedError', code: 'ERR_BULK_ABORTED' } as const
  readonly remote: NodeId

  constructor(remote: NodeId, purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} was aborted by ${remote}`, options)
    this.remote = remote
  }
}

/** No connection to the peer could be made. */
export class BulkUnreachableError extends KnownError<typeof BulkUnreachableError> {
  static readonly kind = { name: 'BulkUnreachableError', code: 'ERR_BULK_UNREACHABLE' } as const
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`${remote} cannot be reached: ${why}`, options)
    this.remote = remote
  }
}

/** The peer refused the channel: it has no listener for the purpose, or does not allow it. */
export class BulkRefusedError extends KnownError<typeof BulkRefusedError> {
  static readonly kind = { name: 'BulkRefusedError', code: 'ERR_BULK_REFUSED' } as const
  readonly remote: NodeId
  readonly purpose: string

  constructor(remote: NodeId, purpose: string, why: string, options?: ErrorOptions) {
    super(`${remote} refuses ${purpose}: ${why}`, options)
    this.remote = remote
    this.purpose = purpose
  }
}

/**
 * The message was definitely not delivered: there is no connection, or the peer's queue is full.
 */
export class TransportUnreachableError extends KnownError<typeof TransportUnreachableError> {
  static readonly kind = {
    name: 'TransportUnreachableError',
    code: 'ERR_TRANSPORT_UNREACHABLE',
  } as const
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`cannot send a request to ${remote}: ${why}`, options)
    this.remote = remote
  }
}

/** No response arrived. The peer may have received the request and acted on it. */
export class TransportLostError extends KnownError<typeof TransportLostError> {
  static readonly kind = { name: 'TransportLostError', code: 'ERR_TRANSPORT_LOST' } as const
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`no answer from ${remote}: ${why}`, options)
    this.remote = remote
  }
}

/** The peer received the request and refused it. */
export class TransportRefusedError extends KnownError<typeof TransportRefusedError> {
  static readonly kind = { name: 'TransportRefusedError', code: 'ERR_TRANSPORT_REFUSED' } as const
  readonly remote: NodeId
  /**
   * The `code` of the error that the peer's handler threw, or `ERR_TRANSPORT_HANDLER` if it had
   * none. It may also be `ERR_TRANSPORT_NO_HANDLER`, `ERR_TRANSPORT_BUSY` or
   * `ERR_TRANSPORT_ANSWER_TOO_LONG`.
   */
  readonly remoteCode: string

  constructor(remote: NodeId, remoteCode: string, options?: ErrorOptions) {
    super(`${remote} refuses: ${remoteCode}`, options)
    this.remote = remote
    this.remoteCode = remoteCode
  }
}

/**
 * The request was definitely not executed: no connection, no majority, or too many pending
 * requests.
 */
export class KeyValueUnavailableError extends KnownError<typeof KeyValueUnavailableError> {
  static readonly kind = { name: 'KeyValueUnavailableError', code: 'ERR_KV_UNAVAILABLE' } as const

  constructor(why: string, options?: RemedyOptions) {
    super(`the state is unavailable: ${why}`, options)
  }
}

/** The request may or may not have been executed. Read the state to find out. */
export class KeyValueOutcomeUnknownError extends KnownError<typeof KeyValueOutcomeUnknownError> {
  static readonly kind = {
    name: 'KeyValueOutcomeUnknownError',
    code: 'ERR_KV_OUTCOME_UNKNOWN',
  } as const

  constructor(why: string, options?: RemedyOptions) {
    super(`the outcome is unknown: ${why}`, options)
  }
}

/**
 * A read or a watch needs a revision whose history is no longer kept. The message names the oldest
 * available one.
 */
export class KeyValueCompactedError extends KnownError<typeof KeyValueCompactedError> {
  static readonly kind = { name: 'KeyValueCompactedError', code: 'ERR_KV_COMPACTED' } as const
  /** The oldest revision that can be read, and watched from. */
  readonly compactRevision: Revision

  constructor(revision: Revision, compactRevision: Revision, options?: ErrorOptions) {
    super(`revision ${revision} is compacted, the oldest is ${compactRevision}`, options)
    this.compactRevision = compactRevision
  }
}

/** A read names a revision above the newest. */
export class KeyValueFutureRevisionError extends KnownError<typeof KeyValueFutureRevisionError> {
  static readonly kind = {
    name: 'KeyValueFutureRevisionError',
    code: 'ERR_KV_FUTURE_REVISION',
  } as const
  /** The newest revision at the time of the request. */
  readonly newestRevision: Revision

  constructor(revision: Revision, newestRevision: Revision, options?: ErrorOptions) {
    super(`revision ${revision} does not exist yet, the newest is ${newestRevision}`, options)
    this.newestRevision = newestRevision
  }
}

/** Which limit was exceeded. The first three are sizes in bytes, and the others are counts. */
export type KeyValueTooLargeWhat = 'key' | 'value' | 'transaction' | 'compares' | 'mutations'

/** A request has more bytes, compares or mutations than the contract allows. */
export class KeyValueTooLargeError extends KnownError<typeof KeyValueTooLargeError> {
  static readonly kind = { name: 'KeyValueTooLargeError', code: 'ERR_KV_TOO_LARGE' } as const
  /** The exceeded limit. `key` also covers the prefix and the bounds of a range. */
  readonly what: KeyValueTooLargeWhat
  readonly got: number
  readonly max: number

  constructor(what: KeyValueTooLargeWhat, got: number, max: number, options?: ErrorOptions) {
    super(`too large: ${what} of ${got}, at most ${max}`, options)
    this.what = what
    this.got = got
    this.max = max
  }
}

/** The caller is not authorised for this operation. */
export class KeyValueDeniedError extends KnownError<typeof KeyValueDeniedError> {
  static readonly kind = { name: 'KeyValueDeniedError', code: 'ERR_KV_DENIED' } as const

  constructor(why: string, options?: RemedyOptions) {
    super(`not allowed: ${why}`, options)
  }
}

/** The reader of a watch fell too far behind. Resume it, as with `kv watch --from`. */
export class KeyValueWatchSlowError extends KnownError<typeof KeyValueWatchSlowError> {
  static readonly kind = { name: 'KeyValueWatchSlowError', code: 'ERR_KV_WATCH_SLOW' } as const
  /** A new watch from this revision continues without a gap after the last batch that was read. */
  readonly resumeRevision: Revision

  constructor(resumeRevision: Revision, options?: ErrorOptions) {
    super(`the reader of a watch is too slow: resume from ${resumeRevision}`, options)
    this.resumeRevision = resumeRevision
  }
}

/** A put or a keep-alive names a TTL lease that does not exist or has ended. */
export class KeyValueLeaseNotFoundError extends KnownError<typeof KeyValueLeaseNotFoundError> {
  static readonly kind = {
    name: 'KeyValueLeaseNotFoundError',
    code: 'ERR_KV_LEASE_NOT_FOUND',
  } as const
  readonly leaseId: bigint

  constructor(leaseId: bigint, options?: ErrorOptions) {
    super(`lease ${leaseId} does not exist or has ended`, options)
    this.leaseId = leaseId
  }
}

/**
 * The state has reached its quota, so only operations that do not grow it succeed. Delete some
 * keys.
 */
export class KeyValueFullError extends KnownError<typeof KeyValueFullError> {
  static readonly kind = { name: 'KeyValueFullError', code: 'ERR_KV_FULL' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the state is full: ${why}`, options)
  }
}

/** This client was closed. */
export class KeyValueClosedError extends KnownError<typeof KeyValueClosedError> {
  static readonly kind = { name: 'KeyValueClosedError', code: 'ERR_KV_CLOSED' } as const

  constructor(options?: ErrorOptions) {
    super('the key-value state is closed', options)
  }
}

/** A host with a newer lease owns the VM's network, so the guest must not run here. */
export class VmPortFencedError extends KnownError<typeof VmPortFencedError> {
  static readonly kind = { name: 'VmPortFencedError', code: 'ERR_VM_PORT_FENCED' } as const
  /** The newer epoch. */
  readonly fencing: FencingEpoch

  constructor(vm: string, fencing: FencingEpoch, options?: ErrorOptions) {
    super(`the network of ${vm} belongs to lease ${fencing}, which is newer`, options)
    this.fencing = fencing
  }
}

/** A newer epoch is writing to the volume, so this writer is permanently fenced. */
export class VolumeFencedError extends KnownError<typeof VolumeFencedError> {
  static readonly kind = { name: 'VolumeFencedError', code: 'ERR_VOLUME_FENCED' } as const
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`a newer epoch writes to volume ${volume}`, options)
    this.volume = volume
  }
}

/** There is no space left for the write. */
export class VolumeFullError extends KnownError<typeof VolumeFullError> {
  static readonly kind = { name: 'VolumeFullError', code: 'ERR_VOLUME_FULL' } as const
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} has no space left`, options)
    this.volume = volume
  }
}

/** The volume's storage failed, either now or during an earlier flush. */
export class VolumeIoError extends KnownError<typeof VolumeIoError> {
  static readonly kind = { name: 'VolumeIoError', code: 'ERR_VOLUME_IO' } as const
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, why: string, options?: ErrorOptions) {
    super(`volume ${volume}: ${why}`, options)
    this.volume = volume
  }
}

/** The stored data differs from what was written. */
export class VolumeCorruptError extends KnownError<typeof VolumeCorruptError> {
  static readonly kind = { name: 'VolumeCorruptError', code: 'ERR_VOLUME_CORRUPT' } as const
  /** The id of the volume. */
  readonly volume: string
  /** The byte offset of the first corrupt block that was found. */
  readonly offset: number

  constructor(volume: string, offset: number, options?: ErrorOptions) {
    super(`volume ${volume} is damaged at ${offset}`, options)
    this.volume = volume
    this.offset = offset
  }
}

/** The volume was opened without a writer. */
export class VolumeReadOnlyError extends KnownError<typeof VolumeReadOnlyError> {
  static readonly kind = { name: 'VolumeReadOnlyError', code: 'ERR_VOLUME_READ_ONLY' } as const
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} was opened read-only`, options)
    this.volume = volume
  }
}

/** The volume has been disposed of. */
export class VolumeClosedError extends KnownError<typeof VolumeClosedError> {
  static readonly kind = { name: 'VolumeClosedError', code: 'ERR_VOLUME_CLOSED' } as const
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} is closed`, options)
    this.volume = volume
  }
}

/** The witness did not respond, or its response does not show the outcome. */
export class PlaceUnavailableError extends KnownError<typeof PlaceUnavailableError> {
  static readonly kind = { name: 'PlaceUnavailableError', code: 'ERR_PLACE_UNAVAILABLE' } as const

  constructor(place: string, why: string, options?: ErrorOptions) {
    super(`witness ${place} is not available: ${why}`, options)
  }
}

/** The witness rejected the credentials, or does not allow this operation. */
export class PlaceDeniedError extends KnownError<typeof PlaceDeniedError> {
  static readonly kind = { name: 'PlaceDeniedError', code: 'ERR_PLACE_DENIED' } as const

  constructor(place: string, why: string, options?: ErrorOptions) {
    super(`witness ${place} refuses: ${why}`, options)
  }
}

/** The witness has no space left. */
export class PlaceFullError extends KnownError<typeof PlaceFullError> {
  static readonly kind = { name: 'PlaceFullError', code: 'ERR_PLACE_FULL' } as const

  constructor(place: string, options?: ErrorOptions) {
    super(`witness ${place} is full`, options)
  }
}

/** One of the files that identify a witness's directory is missing or has changed. */
export class PlaceChangedError extends KnownError<typeof PlaceChangedError> {
  static readonly kind = { name: 'PlaceChangedError', code: 'ERR_PLACE_CHANGED' } as const
  readonly path: string

  constructor(place: string, path: string, options?: ErrorOptions) {
    super(
      `witness ${place} has lost or changed ${path}: it may be unmounted, emptied or restored`,
      options,
    )
    this.path = path
  }
}

/** The witness client has been disposed of. */
export class PlaceClosedError extends KnownError<typeof PlaceClosedError> {
  static readonly kind = { name: 'PlaceClosedError', code: 'ERR_PLACE_CLOSED' } as const

  constructor(place: string, options?: ErrorOptions) {
    super(`witness ${place} is closed`, options)
  }
}
