import type { BulkChannel, FencingEpoch, TypedEvents } from '@mycelium/interface'
import type { Attachment, Version } from './core/epoch.ts'
import type { Region } from './region-types.ts'

export interface RamBackupDeps {
  /** Holds the image; nothing else may write to it before the promotion. */
  readonly region: Region
}

export interface RamBackupInit {
  /** @default 'region' */
  readonly name?: string
  /** Called with each epoch before it is acknowledged, which waits for it. What it throws refuses
   * the epoch: the backup holds none then, until the primary has compared images and sent a whole
   * one. */
  readonly onApplied?: (epoch: AppliedEpoch) => void | Promise<void>
  /**
   * Asked with each epoch: whether its user could go on from here. If not, the epoch is held, and
   * acknowledged by nobody. @default always
   */
  readonly isUsable?: () => boolean
  /** As that of a primary. @default false */
  readonly mayBlock?: boolean
}

export interface AppliedEpoch {
  readonly version: Version
  readonly attachment: Attachment
  readonly mismatchPages?: number
}

export interface RamBackupEvents {
  applied: AppliedEpoch
  /** The primary was refused; it will resynchronise or go. */
  refused: { readonly code: string; readonly text: string }
  /** The channel ended; the image stays. `reason`: why, if not by a clean close. */
  detached: { readonly reason?: Error }
}

/** Holds a copy of a region: a complete epoch at any time after the first. */
export interface RamBackup extends AsyncDisposable, TypedEvents<RamBackupEvents> {
  /** The last complete epoch, none while the image is being filled. */
  readonly applied: Version | undefined
  /** Highest fencing epoch seen. */
  readonly fencing: FencingEpoch
  /** Serves the primary at the other end; an earlier channel is closed first. The first time, what
   * the region holds is hashed before it resolves.
   * @throws {RangeError} its messages are under 1 MiB */
  attach(channel: BulkChannel): Promise<void>
  /** Finishes the epoch that is being applied, drops anything incomplete, and ends the
   * replication: the region is the caller's. Rejects `ERR_RAM_NOT_PROMOTABLE`, and is stopped. */
  promote(): Promise<Version>
  /** Page hashes as applied, from the table; compare with {@link Region.hashPages}. After a
   * promotion, those of the promoted image. Throws `ERR_RAM_ORDER` before the first `attach`,
   * and `ERR_RAM_BUSY` while an epoch is on its way in: call it in `applied` or after `promote`. */
  hashes(): Uint8Array
  stop(): Promise<void>
}
