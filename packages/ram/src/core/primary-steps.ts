/** The inputs and effects of a primary's state machine. */
import type { NodeId } from '@mycelium/interface'
import type { EpochName, Version } from './epoch.ts'

export type BackupPhase = 'greeting' | 'comparing' | 'filling' | 'joining' | 'in-sync'

export interface SealedEpoch {
  readonly version: Version
  /** The pages that differ from the previous checkpoint. */
  readonly changed: Uint8Array
}

export type PrimaryInput =
  | { readonly type: 'attached'; readonly backup: NodeId }
  | {
      readonly type: 'hello'
      readonly backup: NodeId
      readonly regionBytes: number
      readonly applied?: Version
      readonly root: bigint
    }
  /** The response to `find-missing`. */
  | { readonly type: 'missing'; readonly backup: NodeId; readonly pages: Uint8Array }
  | {
      readonly type: 'hashes'
      readonly backup: NodeId
      readonly firstPage: number
      readonly hashes: Uint8Array
      /** The shadow's hashes of all pages. */
      readonly ours: Uint8Array
    }
  /** The response to `fill`, with the pages that were not sent. */
  | {
      readonly type: 'filled'
      readonly backup: NodeId
      readonly left: Uint8Array
      readonly bytes: number
    }
  /** A checkpoint is about to be captured. */
  | { readonly type: 'begun' }
  | { readonly type: 'sealed'; readonly epoch: SealedEpoch }
  /** The shadow was updated outside a checkpoint. No backup may be in sync. */
  | { readonly type: 'precopied'; readonly changed: Uint8Array }
  | {
      readonly type: 'ack'
      readonly backup: NodeId
      readonly version: Version
      readonly mismatchPages?: number
      /** True if the backup's application could not resume from this checkpoint. */
      readonly isUnusable?: true
    }
  | {
      readonly type: 'refused'
      readonly backup: NodeId
      readonly code: string
      readonly text: string
    }
  | { readonly type: 'lost'; readonly backup: NodeId }

export type PrimaryEffect =
  | {
      readonly type: 'offer'
      readonly backup: NodeId
      readonly mode: 'resume' | 'fill' | 'compare'
    }
  /** Respond with `missing`, listing the shadow's non-zero pages. */
  | { readonly type: 'find-missing'; readonly backup: NodeId }
  /** Before the capture, pin these pages and all changed ones at this checkpoint's content. */
  | { readonly type: 'hold'; readonly pages: Uint8Array }
  /** Send some or all of `pages`, and respond with `filled`. */
  | { readonly type: 'fill'; readonly backup: NodeId; readonly pages: Uint8Array }
  /** Send the checkpoint: as a delta against `base`, or else as the full `pages`. */
  | {
      readonly type: 'send-epoch'
      readonly backup: NodeId
      readonly base?: Version
      readonly pages?: Uint8Array
    }
  | { readonly type: 'phase'; readonly backup: NodeId; readonly phase: BackupPhase }
  /** Every attached backup that was in sync holds the checkpoint. `by` omits unusable ones. */
  | {
      readonly type: 'acknowledged'
      readonly name: EpochName
      readonly by: readonly NodeId[]
      readonly mismatchPages?: number
    }
  /** Close the channel, because this backup cannot be served. */
  | { readonly type: 'drop'; readonly backup: NodeId; readonly error: Error }
