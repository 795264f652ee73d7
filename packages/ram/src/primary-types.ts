import type {
  BulkChannel,
  Clock,
  FencingEpoch,
  NodeId,
  Startable,
  TypedEvents,
} from '@mycelium/interface'
import type { TrackerTierName } from './addon.ts'
import type { EpochName } from './core/epoch.ts'
import type { BackupPhase } from './core/primary.ts'
import type { Region } from './region-types.ts'

export interface TrackerInfo {
  /** How dirty pages are found; see the README for what each costs. */
  readonly tier: TrackerTierName
  /** Better tiers that do not work here, and why. */
  readonly rejected: readonly { readonly tier: TrackerTierName; readonly reason: string }[]
}

export interface RamPrimaryDeps {
  readonly region: Region
  readonly clock: Clock
}

export interface RamPrimaryInit {
  /** Name of what is replicated; both sides must give the same. @default 'region' */
  readonly name?: string
  /** Grows with every promotion: backups refuse senders with an older one. @default 1n */
  readonly fencing?: FencingEpoch
  /** Forces a way of tracking instead of the best that passes its self-test. */
  readonly tier?: TrackerTierName
  /** Set when another process writes, through its own mapping of the region's file. */
  readonly writer?: {
    readonly pid: number
    /** @default 'inject' */
    readonly method?: 'inject' | 'shim'
    /**
     * A connected unix socket on which the shim sends its descriptor. `shim` needs it, and `inject`
     * falls back to it where the injection is not permitted.
     */
    readonly shimSocketFd?: number
    /** A connected unix socket on which the writer serves its dirty log, for the tier `log`. */
    readonly logSocketFd?: number
    /**
     * The writer runs a guest in the region by KVM. The tier `async` then protects only the pages
     * that were written, so that KVM keeps its page tables for all others.
     *
     * @default false
     */
    readonly usesKvm?: boolean
  }
  /** `zstd` compresses whole chunks (for slow links), `lz4` single pages. @default 'none' */
  readonly compression?: Compression
  /**
   * Of the pages that were ever written: of so many a copy is kept, or of 32 MiB if that is more.
   * Pages with a copy travel as differences, the others whole. More: less traffic from a writer
   * that changes a little of very many pages. Less: less memory.
   *
   * @default 0.2
   */
  readonly copiedPart?: number
  /** Steps of about a millisecond or less hold up the event loop instead of going to a thread,
   * which makes small epochs quicker. @default false */
  readonly mayBlock?: boolean
}

export type Compression = 'none' | 'lz4' | 'zstd'

export interface CheckpointInit {
  /** Travels with the epoch: at most 16 MiB - 4 KiB, and 64 bytes less than the channel's bound on
   * a message. */
  readonly attachment?: EpochAttachment
}

/** What a backup in sync gets, and what one that joins gets. */
export interface EpochAttachment {
  readonly full: Uint8Array
  /** Against the attachment of the epoch before. */
  readonly difference?: Uint8Array
}

export interface Checkpoint {
  readonly name: EpochName
  /** Pages that were written, as the tracker found them. */
  readonly dirtyPages: number
  /** Settles when every backup in sync holds the epoch. */
  readonly acknowledged: Promise<Acknowledgement>
}

export interface Acknowledgement {
  readonly name: EpochName
  /** Empty: nobody else holds it. */
  readonly by: readonly NodeId[]
  /** If page hashes went with the epoch: pages in which a backup's image differed. */
  readonly mismatchPages?: number
}

/** One epoch in its making. Steps in this order; whoever writes must be still from before
 * `capture` until the last `capture` or `captureTail` has resolved. When a step fails, the epoch is
 * abandoned. After `seal` and `abandon` every step rejects `ERR_RAM_ORDER`. */
export interface EpochCapture {
  /** May come first, while whoever writes goes on: copies aside what is dirty so far, so that
   * `capture` finds only what is written from now on. Resolves to the number of pages. */
  precopy(): Promise<number>
  /** Finds the dirty pages and copies them aside. Resolves to their number. */
  capture(): Promise<number>
  /** The same for pages written since. */
  captureTail(): Promise<number>
  /** Hashes the memory page by page; backups compare theirs. Slow: for tests and scrubbing. */
  hash(): Promise<void>
  /** Encodes and sends. Resolves when all is handed to the channels. */
  seal(attachment?: EpochAttachment): Promise<Checkpoint>
  /** Instead of `seal`: nothing is sent, and what was captured is part of the next epoch. */
  abandon(): void
}

export interface BackupStatus {
  readonly id: NodeId
  readonly phase: BackupPhase
  readonly missingPages: number
  /** Mean round trip to it, as its channel measures it. */
  readonly roundTripMs?: number
}

export interface EncodingStats {
  readonly zero: number
  readonly equal: number
  readonly words: number
  readonly raw: number
  readonly lz4: number
}

export interface EncodedBytes {
  readonly zero: number
  readonly words: number
  readonly raw: number
  readonly lz4: number
}

export interface RamPrimaryStats {
  /** Epochs that at least one backup holds or held. */
  readonly epochs: number
  /** The last of these. */
  readonly lastAcknowledged?: EpochName
  /** Pages by encoding, of epochs and fills as they were sent; `equal` ones were not. */
  readonly pages: EncodingStats
  /** What these pages take in the payloads of chunks, before zstd: their sum is all of it. */
  readonly encodedBytes: EncodedBytes
  /** Bytes handed to channels. */
  readonly sentBytes: number
  /** Bytes of the last epoch for one backup in sync: chunks and attachment. */
  readonly lastEpochBytes: number
  /** Pages that backups not in sync still lack, the most of any. */
  readonly backlogPages: number
  /** Pages that backups in sync still lack, as far as is known: of the epoch on its way, and copied
   * aside for the next. */
  readonly waitingPages: number
}

export interface RamPrimaryEvents {
  'backup:phase': { readonly id: NodeId; readonly phase: BackupPhase }
  'backup:lost': { readonly id: NodeId; readonly reason: Error }
  acknowledged: Acknowledgement
}

/** Sends the epochs of one region to its backups. */
export interface RamPrimary extends Startable, TypedEvents<RamPrimaryEvents> {
  /** @throws {RamClosedError} before `start` */
  readonly tracker: TrackerInfo
  /** Takes over `channel`, whose remote must be no backup yet. At most 16 backups.
   * @throws {RangeError} too many, one with this id is attached, or its messages are under 1 MiB
   * @throws {RamClosedError} before `start` has resolved */
  attach(channel: BulkChannel): void
  /** Gives a backup up. Its channel is closed; what it does not flush in 5 s is lost. */
  detach(id: NodeId): Promise<void>
  backups(): readonly BackupStatus[]
  /**
   * Takes one epoch. Resolves when the image is captured and on its way: until then nothing may
   * write to the region, afterwards anything may. One at a time: waits for the acknowledgement of
   * the one before.
   */
  checkpoint(init?: CheckpointInit): Promise<Checkpoint>
  /**
   * Copies dirty pages outside of an epoch, while the writer runs, so that the capture of the next
   * epoch finds few. Only while no backup is in sync; otherwise, or while an epoch is on its way,
   * does nothing and resolves to 0.
   *
   * @returns the number of pages found dirty
   */
  precopy(): Promise<number>
  /**
   * While an epoch is on its way: copies aside what was written since, for the next one, while the
   * writer goes on. `waitingPages` then tells how far backups are behind. Otherwise does nothing.
   */
  stage(): Promise<void>
  /** An epoch in steps, for a writer that is stopped and continued: a VM. */
  beginEpoch(): Promise<EpochCapture>
  /** From now on pages are compressed so; backups take any. */
  setCompression(compression: Compression): void
  stats(): RamPrimaryStats
}
