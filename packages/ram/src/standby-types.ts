/** The public interface of a standby, the receiving side of replication. */
import type { BulkChannel, FencingEpoch, TypedEvents } from '@mycelium/interface'
import type { Attachment, Version } from './core/epoch.ts'
import type { Region } from './region-types.ts'

export interface RamStandbyDeps {
  /**
   * The region that holds the image. Nothing else may write to it before promotion, because such a
   * write stays in the image.
   */
  readonly region: Region
}

export interface RamStandbyInit {
  /**
   * The name of the replicated region. It must match the primary's.
   * @default 'region'
   */
  readonly name?: string
  /**
   * Called and awaited for each checkpoint before it is acknowledged. If it throws, the checkpoint
   * is rejected, and the standby holds none until the primary has compared images and sent a full
   * one.
   */
  readonly onApplied?: (epoch: AppliedEpoch) => void | Promise<void>
  /**
   * Called for each checkpoint. If it returns false, the application could not resume from it: the
   * checkpoint is kept, but this standby is left out of the acknowledgement.
   * @default always true
   */
  readonly isUsable?: () => boolean
  /**
   * See `mayBlock` of the primary.
   * @default false
   */
  readonly mayBlock?: boolean
  /**
   * The checkpoint that the region holds, because it was the primary's until then. The standby is
   * promotable from the start, and does not read the region to hash it.
   */
  readonly base?: StandbyBase
}

/** The last checkpoint of a primary that becomes a standby: see `RamPrimary.lastCheckpoint`. */
export interface StandbyBase {
  readonly version: Version
  /** The hash of each page. */
  readonly hashes: Uint8Array
}

/** A checkpoint that a standby has applied. */
export interface AppliedEpoch {
  readonly version: Version
  readonly attachment: Attachment
  readonly mismatchPages?: number
}

export interface RamStandbyEvents {
  applied: AppliedEpoch
  /** The standby rejected a message. The primary will resynchronize or disconnect. */
  refused: { readonly code: string; readonly text: string }
  /** The channel ended, and the image is kept. `reason` is absent after a clean close. */
  detached: { readonly reason?: Error }
}

export interface PromoteOptions {
  /**
   * Keeps the standby's own mapping of the region until `stop`. Unmapping it stalls this process
   * for milliseconds, which would delay the resumption of a guest.
   * @default false
   */
  readonly staysMapped?: boolean
  /**
   * Leaves the channel open, so that the primary gets the last acknowledgement and does not count
   * this standby as lost. A further message or `stop` aborts it.
   * @default false
   */
  readonly staysAttached?: boolean
}

/** Holds a replica of a region. After the initial sync, it always holds a complete checkpoint. */
export interface RamStandby extends AsyncDisposable, TypedEvents<RamStandbyEvents> {
  /** The last complete checkpoint, or `undefined` while the image is being filled. */
  readonly applied: Version | undefined
  /** The highest fencing epoch seen. */
  readonly fencing: FencingEpoch
  /**
   * Starts receiving from the primary on `channel`, after closing any previous channel. The first
   * call hashes the region before it resolves, unless there is a `base`.
   * @throws {RangeError} if the channel's message limit is below 1 MiB
   */
  attach(channel: BulkChannel): Promise<void>
  /**
   * Ends replication and hands the region to the caller. It finishes the checkpoint being applied
   * and drops an incomplete one. Without a complete checkpoint, it stops the standby and rejects
   * with `ERR_RAM_NOT_PROMOTABLE`.
   */
  promote(): Promise<Version>
  promote(options: PromoteOptions): Promise<Version>
  /**
   * Returns the recorded page hashes of the applied or promoted image, for comparison with
   * {@link Region.hashPages}. Throws `ERR_RAM_ORDER` before the first `attach`, and `ERR_RAM_BUSY`
   * while a checkpoint is arriving, so call it in `applied` or after `promote`.
   */
  hashes(): Uint8Array
  stop(): Promise<void>
}
