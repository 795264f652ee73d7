import type { FencingEpoch, NodeId, Revision } from './base.ts'

/** An error a caller may branch on. Match `code`, never `message`. */
export abstract class CodedError<Code extends string = string> extends Error {
  abstract override get name(): string
  abstract readonly code: Code
}

/** The peer's process died, or the gap outlived the grace time: what was in flight is in doubt. */
export class BulkSessionLostError extends CodedError<'ERR_BULK_SESSION_LOST'> {
  override get name(): 'BulkSessionLostError' {
    return 'BulkSessionLostError'
  }
  readonly code = 'ERR_BULK_SESSION_LOST'
  readonly remote: NodeId
  readonly purpose: string

  constructor(remote: NodeId, purpose: string, why: string, options?: ErrorOptions) {
    super(`session ${purpose} with ${remote} is lost: ${why}`, options)
    this.remote = remote
    this.purpose = purpose
  }
}

/** The channel, or its sending half, was closed by this side or the other. */
export class BulkClosedError extends CodedError<'ERR_BULK_CLOSED'> {
  override get name(): 'BulkClosedError' {
    return 'BulkClosedError'
  }
  readonly code = 'ERR_BULK_CLOSED'

  constructor(purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} is closed`, options)
  }
}

/** `receive` or `source` was used before: a channel has one consumer. */
export class BulkConsumedError extends CodedError<'ERR_BULK_CONSUMED'> {
  override get name(): 'BulkConsumedError' {
    return 'BulkConsumedError'
  }
  readonly code = 'ERR_BULK_CONSUMED'

  constructor(purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} already has its one consumer`, options)
  }
}

/** More calls of `send` wait for room than the channel keeps. */
export class BulkQueueFullError extends CodedError<'ERR_BULK_QUEUE_FULL'> {
  override get name(): 'BulkQueueFullError' {
    return 'BulkQueueFullError'
  }
  readonly code = 'ERR_BULK_QUEUE_FULL'
  readonly waitingMax: number

  constructor(purpose: string, waitingMax: number, options?: ErrorOptions) {
    super(`channel ${purpose}: already ${waitingMax} calls of send wait for room`, options)
    this.waitingMax = waitingMax
  }
}

/** The peer called `abort`. */
export class BulkAbortedError extends CodedError<'ERR_BULK_ABORTED'> {
  override get name(): 'BulkAbortedError' {
    return 'BulkAbortedError'
  }
  readonly code = 'ERR_BULK_ABORTED'
  readonly remote: NodeId

  constructor(remote: NodeId, purpose: string, options?: ErrorOptions) {
    super(`channel ${purpose} was aborted by ${remote}`, options)
    this.remote = remote
  }
}

/** No connection to the peer could be made. */
export class BulkUnreachableError extends CodedError<'ERR_BULK_UNREACHABLE'> {
  override get name(): 'BulkUnreachableError' {
    return 'BulkUnreachableError'
  }
  readonly code = 'ERR_BULK_UNREACHABLE'
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`${remote} cannot be reached: ${why}`, options)
    this.remote = remote
  }
}

/** The peer answered and did not want the channel: no listener for the purpose, or not allowed. */
export class BulkRefusedError extends CodedError<'ERR_BULK_REFUSED'> {
  override get name(): 'BulkRefusedError' {
    return 'BulkRefusedError'
  }
  readonly code = 'ERR_BULK_REFUSED'
  readonly remote: NodeId
  readonly purpose: string

  constructor(remote: NodeId, purpose: string, why: string, options?: ErrorOptions) {
    super(`${remote} refuses ${purpose}: ${why}`, options)
    this.remote = remote
    this.purpose = purpose
  }
}

/** The message was surely not delivered: no connection, or no room in the queue of the peer. */
export class TransportUnreachableError extends CodedError<'ERR_TRANSPORT_UNREACHABLE'> {
  override get name(): 'TransportUnreachableError' {
    return 'TransportUnreachableError'
  }
  readonly code = 'ERR_TRANSPORT_UNREACHABLE'
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`${remote} cannot be asked: ${why}`, options)
    this.remote = remote
  }
}

/** No answer came: the peer may have had the question, and may have acted on it. */
export class TransportLostError extends CodedError<'ERR_TRANSPORT_LOST'> {
  override get name(): 'TransportLostError' {
    return 'TransportLostError'
  }
  readonly code = 'ERR_TRANSPORT_LOST'
  readonly remote: NodeId

  constructor(remote: NodeId, why: string, options?: ErrorOptions) {
    super(`no answer from ${remote}: ${why}`, options)
    this.remote = remote
  }
}

/** The peer had the question and said no. */
export class TransportRefusedError extends CodedError<'ERR_TRANSPORT_REFUSED'> {
  override get name(): 'TransportRefusedError' {
    return 'TransportRefusedError'
  }
  readonly code = 'ERR_TRANSPORT_REFUSED'
  readonly remote: NodeId
  /**
   * `code` of what the peer's handler threw, or `ERR_TRANSPORT_HANDLER` where that had none,
   * `ERR_TRANSPORT_NO_HANDLER`, `ERR_TRANSPORT_BUSY`, `ERR_TRANSPORT_ANSWER_TOO_LONG`.
   */
  readonly remoteCode: string

  constructor(remote: NodeId, remoteCode: string, options?: ErrorOptions) {
    super(`${remote} refuses: ${remoteCode}`, options)
    this.remote = remote
    this.remoteCode = remoteCode
  }
}

/** Surely not executed: no connection to the state, no majority, or too much already waits. */
export class KeyValueUnavailableError extends CodedError<'ERR_KV_UNAVAILABLE'> {
  override get name(): 'KeyValueUnavailableError' {
    return 'KeyValueUnavailableError'
  }
  readonly code = 'ERR_KV_UNAVAILABLE'

  constructor(why: string, options?: ErrorOptions) {
    super(`the state cannot be asked: ${why}`, options)
  }
}

/** Perhaps executed, perhaps not: read before relying on either. */
export class KeyValueOutcomeUnknownError extends CodedError<'ERR_KV_OUTCOME_UNKNOWN'> {
  override get name(): 'KeyValueOutcomeUnknownError' {
    return 'KeyValueOutcomeUnknownError'
  }
  readonly code = 'ERR_KV_OUTCOME_UNKNOWN'

  constructor(why: string, options?: ErrorOptions) {
    super(`whether it was executed is unknown: ${why}`, options)
  }
}

/** A read or a watch needs a revision whose history is no longer kept. */
export class KeyValueCompactedError extends CodedError<'ERR_KV_COMPACTED'> {
  override get name(): 'KeyValueCompactedError' {
    return 'KeyValueCompactedError'
  }
  readonly code = 'ERR_KV_COMPACTED'
  /** The oldest revision that can be read, and watched from. */
  readonly compactRevision: Revision

  constructor(revision: Revision, compactRevision: Revision, options?: ErrorOptions) {
    super(`revision ${revision} is compacted, the oldest is ${compactRevision}`, options)
    this.compactRevision = compactRevision
  }
}

/** A read names a revision above the newest. */
export class KeyValueFutureRevisionError extends CodedError<'ERR_KV_FUTURE_REVISION'> {
  override get name(): 'KeyValueFutureRevisionError' {
    return 'KeyValueFutureRevisionError'
  }
  readonly code = 'ERR_KV_FUTURE_REVISION'
  /** The newest when it was asked. */
  readonly newestRevision: Revision

  constructor(revision: Revision, newestRevision: Revision, options?: ErrorOptions) {
    super(`revision ${revision} is not yet, the newest is ${newestRevision}`, options)
    this.newestRevision = newestRevision
  }
}

/** What is too large: bytes of the first three, how many of the others. */
export type KeyValueTooLargeWhat = 'key' | 'value' | 'transaction' | 'compares' | 'mutations'

/** More bytes, or more compares or mutations, than the contract allows. */
export class KeyValueTooLargeError extends CodedError<'ERR_KV_TOO_LARGE'> {
  override get name(): 'KeyValueTooLargeError' {
    return 'KeyValueTooLargeError'
  }
  readonly code = 'ERR_KV_TOO_LARGE'
  /** `key` also stands for the prefix and the bounds of a range. */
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

/** The caller may not do this. */
export class KeyValueDeniedError extends CodedError<'ERR_KV_DENIED'> {
  override get name(): 'KeyValueDeniedError' {
    return 'KeyValueDeniedError'
  }
  readonly code = 'ERR_KV_DENIED'

  constructor(why: string, options?: ErrorOptions) {
    super(`not allowed: ${why}`, options)
  }
}

/** The reader of a watch was so slow that too much waited for it. */
export class KeyValueWatchSlowError extends CodedError<'ERR_KV_WATCH_SLOW'> {
  override get name(): 'KeyValueWatchSlowError' {
    return 'KeyValueWatchSlowError'
  }
  readonly code = 'ERR_KV_WATCH_SLOW'
  /** A new watch from here goes on without gap after the last batch that was read. */
  readonly resumeRevision: Revision

  constructor(resumeRevision: Revision, options?: ErrorOptions) {
    super(`too much waits for the reader of a watch: resume from ${resumeRevision}`, options)
    this.resumeRevision = resumeRevision
  }
}

/** A put or a keep-alive names a time-to-live lease that does not exist, or no more. */
export class KeyValueLeaseNotFoundError extends CodedError<'ERR_KV_LEASE_NOT_FOUND'> {
  override get name(): 'KeyValueLeaseNotFoundError' {
    return 'KeyValueLeaseNotFoundError'
  }
  readonly code = 'ERR_KV_LEASE_NOT_FOUND'
  readonly leaseId: bigint

  constructor(leaseId: bigint, options?: ErrorOptions) {
    super(`lease ${leaseId} does not exist, or no more`, options)
    this.leaseId = leaseId
  }
}

/** The quota of the state is reached: only what does not make it larger goes on. */
export class KeyValueFullError extends CodedError<'ERR_KV_FULL'> {
  override get name(): 'KeyValueFullError' {
    return 'KeyValueFullError'
  }
  readonly code = 'ERR_KV_FULL'

  constructor(why: string, options?: ErrorOptions) {
    super(`the state is full: ${why}`, options)
  }
}

/** This side was closed. */
export class KeyValueClosedError extends CodedError<'ERR_KV_CLOSED'> {
  override get name(): 'KeyValueClosedError' {
    return 'KeyValueClosedError'
  }
  readonly code = 'ERR_KV_CLOSED'

  constructor(options?: ErrorOptions) {
    super('the key-value state is closed', options)
  }
}

/** The network of a VM belongs to a host with a newer lease: the guest must not run here. */
export class VmPortFencedError extends CodedError<'ERR_VM_PORT_FENCED'> {
  override get name(): 'VmPortFencedError' {
    return 'VmPortFencedError'
  }
  readonly code = 'ERR_VM_PORT_FENCED'
  /** The newer epoch. */
  readonly fencing: FencingEpoch

  constructor(vm: string, fencing: FencingEpoch, options?: ErrorOptions) {
    super(`the network of ${vm} belongs to lease ${fencing}, which is newer`, options)
    this.fencing = fencing
  }
}

/** A newer epoch writes to the volume: this writer never will again. */
export class VolumeFencedError extends CodedError<'ERR_VOLUME_FENCED'> {
  override get name(): 'VolumeFencedError' {
    return 'VolumeFencedError'
  }
  readonly code = 'ERR_VOLUME_FENCED'
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`a newer epoch writes to volume ${volume}`, options)
    this.volume = volume
  }
}

/** There is no room for what was to be written. */
export class VolumeFullError extends CodedError<'ERR_VOLUME_FULL'> {
  override get name(): 'VolumeFullError' {
    return 'VolumeFullError'
  }
  readonly code = 'ERR_VOLUME_FULL'
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} has no room`, options)
    this.volume = volume
  }
}

/** What holds the volume failed, or did when un-flushed writes were to be made durable. */
export class VolumeIoError extends CodedError<'ERR_VOLUME_IO'> {
  override get name(): 'VolumeIoError' {
    return 'VolumeIoError'
  }
  readonly code = 'ERR_VOLUME_IO'
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, why: string, options?: ErrorOptions) {
    super(`volume ${volume}: ${why}`, options)
    this.volume = volume
  }
}

/** What is stored is not what was written. */
export class VolumeCorruptError extends CodedError<'ERR_VOLUME_CORRUPT'> {
  override get name(): 'VolumeCorruptError' {
    return 'VolumeCorruptError'
  }
  readonly code = 'ERR_VOLUME_CORRUPT'
  /** The id of the volume. */
  readonly volume: string
  /** Of the first block found so, in bytes. */
  readonly offset: number

  constructor(volume: string, offset: number, options?: ErrorOptions) {
    super(`volume ${volume} is damaged at ${offset}`, options)
    this.volume = volume
    this.offset = offset
  }
}

/** The volume was opened without a writer. */
export class VolumeReadOnlyError extends CodedError<'ERR_VOLUME_READ_ONLY'> {
  override get name(): 'VolumeReadOnlyError' {
    return 'VolumeReadOnlyError'
  }
  readonly code = 'ERR_VOLUME_READ_ONLY'
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} was opened to be read`, options)
    this.volume = volume
  }
}

/** This object was disposed. */
export class VolumeClosedError extends CodedError<'ERR_VOLUME_CLOSED'> {
  override get name(): 'VolumeClosedError' {
    return 'VolumeClosedError'
  }
  readonly code = 'ERR_VOLUME_CLOSED'
  /** The id of the volume. */
  readonly volume: string

  constructor(volume: string, options?: ErrorOptions) {
    super(`volume ${volume} is closed`, options)
    this.volume = volume
  }
}

/** The place gave no answer, or none that says what happened. */
export class PlaceUnavailableError extends CodedError<'ERR_PLACE_UNAVAILABLE'> {
  override get name(): 'PlaceUnavailableError' {
    return 'PlaceUnavailableError'
  }
  readonly code = 'ERR_PLACE_UNAVAILABLE'

  constructor(place: string, why: string, options?: ErrorOptions) {
    super(`place ${place} is not available: ${why}`, options)
  }
}

/** The place does not take the log-in, or does not allow this. */
export class PlaceDeniedError extends CodedError<'ERR_PLACE_DENIED'> {
  override get name(): 'PlaceDeniedError' {
    return 'PlaceDeniedError'
  }
  readonly code = 'ERR_PLACE_DENIED'

  constructor(place: string, why: string, options?: ErrorOptions) {
    super(`place ${place} refuses: ${why}`, options)
  }
}

/** The place has no room. */
export class PlaceFullError extends CodedError<'ERR_PLACE_FULL'> {
  override get name(): 'PlaceFullError' {
    return 'PlaceFullError'
  }
  readonly code = 'ERR_PLACE_FULL'

  constructor(place: string, options?: ErrorOptions) {
    super(`place ${place} is full`, options)
  }
}

/** A file by which a folder is known is missing or differs. */
export class PlaceChangedError extends CodedError<'ERR_PLACE_CHANGED'> {
  override get name(): 'PlaceChangedError' {
    return 'PlaceChangedError'
  }
  readonly code = 'ERR_PLACE_CHANGED'
  readonly path: string

  constructor(place: string, path: string, options?: ErrorOptions) {
    super(
      `place ${place} does not have ${path} as it was: not mounted, emptied or restored`,
      options,
    )
    this.path = path
  }
}

/** This object was disposed. */
export class PlaceClosedError extends CodedError<'ERR_PLACE_CLOSED'> {
  override get name(): 'PlaceClosedError' {
    return 'PlaceClosedError'
  }
  readonly code = 'ERR_PLACE_CLOSED'

  constructor(place: string, options?: ErrorOptions) {
    super(`place ${place} is closed`, options)
  }
}
