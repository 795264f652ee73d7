import type { NodeId } from '@mycelium/interface'
import { KnownError } from '@mycelium/interface/errors'

/** The native addon could not be loaded. `cause` is the loader's error. */
export class AddonMissingError extends KnownError<typeof AddonMissingError> {
  static readonly kind = { name: 'AddonMissingError', code: 'ERR_RAM_NO_ADDON' } as const
  readonly root: string

  /** @param machine - the platform and architecture */
  constructor(root: string, machine: string, options?: ErrorOptions) {
    const remedy = 'A bundler must leave @mycelium/ram external'
    super(`no native addon for ${machine}: looked in prebuilds/ of ${root}. ${remedy}`, options)
    this.root = root
  }
}

/** A peer's message is malformed: truncated, of the wrong length, or corrupted. */
export class FrameError extends KnownError<typeof FrameError> {
  static readonly kind = { name: 'FrameError', code: 'ERR_RAM_FRAME' } as const
}

/** A message or call is out of order: it has the wrong checkpoint, a gap or a wrong count. */
export class OrderError extends KnownError<typeof OrderError> {
  static readonly kind = { name: 'OrderError', code: 'ERR_RAM_ORDER' } as const
}

/** The peer replicates a region with a different name or size. */
export class RegionError extends KnownError<typeof RegionError> {
  static readonly kind = { name: 'RegionError', code: 'ERR_RAM_REGION' } as const
}

/** A delta is based on a checkpoint that this standby does not hold. */
export class BaseError extends KnownError<typeof BaseError> {
  static readonly kind = { name: 'BaseError', code: 'ERR_RAM_BASE' } as const
}

/** The sender's fencing epoch is older than one seen before. */
export class FencedError extends KnownError<typeof FencedError> {
  static readonly kind = { name: 'FencedError', code: 'ERR_RAM_FENCED' } as const
}

/** Applying a checkpoint would not reproduce the sender's image, so nothing was applied. */
export class ImageError extends KnownError<typeof ImageError> {
  static readonly kind = { name: 'ImageError', code: 'ERR_RAM_IMAGE' } as const
}

/** `onApplied` threw `cause`, so the standby does not hold the checkpoint. */
export class RejectedError extends KnownError<typeof RejectedError> {
  static readonly kind = { name: 'RejectedError', code: 'ERR_RAM_REJECTED' } as const
}

/** The standby holds no complete checkpoint. */
export class NotPromotableError extends KnownError<typeof NotPromotableError> {
  static readonly kind = { name: 'NotPromotableError', code: 'ERR_RAM_NOT_PROMOTABLE' } as const
}

/** A method was called after `stop` or, on a standby, after `promote`. */
export class RamClosedError extends KnownError<typeof RamClosedError> {
  static readonly kind = { name: 'RamClosedError', code: 'ERR_RAM_CLOSED' } as const
}

/** The peer rejected a message. `remoteCode` is its error code. */
export class RefusedError extends KnownError<typeof RefusedError> {
  static readonly kind = { name: 'RefusedError', code: 'ERR_RAM_REFUSED' } as const
  readonly remoteCode: string

  constructor(remoteCode: string, message: string) {
    super(`the peer refused: ${message} (${remoteCode})`)
    this.remoteCode = remoteCode
  }
}

/** Native memory, tracking or encoding failed; `cause` is the system's error. */
export class MemoryError extends KnownError<typeof MemoryError> {
  static readonly kind = { name: 'MemoryError', code: 'ERR_RAM_MEMORY' } as const
}

/** The call cannot be served now, because others are running or waiting. */
export class BusyError extends KnownError<typeof BusyError> {
  static readonly kind = { name: 'BusyError', code: 'ERR_RAM_BUSY' } as const
}

/** This member is not the primary, and the call has changed nothing. */
export class NotPrimaryError extends KnownError<typeof NotPrimaryError> {
  static readonly kind = { name: 'NotPrimaryError', code: 'ERR_RAM_NOT_PRIMARY' } as const
  /** The member that is probably the primary, if one is known. */
  readonly primary: NodeId | undefined
  /** The `address` that this primary has given to `replicate`, if any. */
  readonly primaryAddress: string | undefined

  constructor(name: string, primary: NodeId | undefined, primaryAddress?: string) {
    const other = primaryAddress ?? primary
    super(`this member is not the primary of ${name}${other ? `; try ${other}` : ''}`)
    this.primary = primary
    this.primaryAddress = primaryAddress
  }
}

/** The primary ended while an update was on its way. It has happened entirely or not at all. */
export class OutcomeUnknownError extends KnownError<typeof OutcomeUnknownError> {
  static readonly kind = { name: 'OutcomeUnknownError', code: 'ERR_RAM_OUTCOME_UNKNOWN' } as const
}

/** Every process that held a replicated memory has ended. */
export class MemoryLostError extends KnownError<typeof MemoryLostError> {
  static readonly kind = { name: 'MemoryLostError', code: 'ERR_RAM_LOST' } as const

  constructor(name: string) {
    super(`all holders of the memory ${name} have ended; whenLost: 'reset' starts it with zeros`)
  }
}
