/** The inputs and effects of a primary's state machine. */
import type { NodeId } from '@mycelium/interface'
import type { EpochName, Version } from './epoch.ts'

export type StandbyPhase = 'greeting' | 'comparing' | 'filling' | 'joining' | 'in-sync'

export interface SealedEpoch {
  readonly version: Version
  /** The pages that differ from the previous checkpoint. */
  readonly changed: Uint8Array
}

export type PrimaryInput =
  | { readonly type: 'attached'; readonly standby: NodeId }
  | {
      readonly type: 'hello'
      readonly standby: NodeId
      readonly regionBytes: number
      readonly applied?: Version
      readonly root: bigint
    }
  /** The response to `find-missing`. */
  | { readonly type: 'missing'; readonly standby: NodeId; readonly pages: Uint8Array }
  | {
      readonly type: 'hashes'
      readonly standby: NodeId
      readonly firstPage: number
      readonly hashes: Uint8Array
      /** The shadow's hashes of all pages. */
      readonly ours: Uint8Array
    }
  /** The response to `fill`, with the pages that were not sent. */
  | {
      readonly type: 'filled'
      readonly standby: NodeId
      readonly left: Uint8Array
      readonly bytes: number
    }
  /** A checkpoint is about to be captured. */
  | { readonly type: 'begun' }
  | { readonly type: 'sealed'; readonly epoch: SealedEpoch }
  /** The shadow was updated outside a checkpoint. No standby may be in sync. */
  | { readonly type: 'precopied'; readonly changed: Uint8Array }
  | {
      readonly type: 'ack'
      readonly standby: NodeId
      readonly version: Version
      readonly mismatchPages?: number
      /** True if the standby's application could not resume from this checkpoint. */
      readonly isUnusable?: true
    }
  | {
      readonly type: 'refused'
      readonly standby: NodeId
      readonly code: string
      readonly text: string
    }
  | { readonly type: 'lost'; readonly standby: NodeId }

export type PrimaryEffect =
  | {
      readonly type: 'offer'
      readonly standby: NodeId
      readonly mode: 'resume' | 'fill' | 'compare'
    }
  /** Respond with `missing`, listing the shadow's non-zero pages. */
  | { readonly type: 'find-missing'; readonly standby: NodeId }
  /** Before the capture, pin these pages and all changed ones at this checkpoint's content. */
  | { readonly type: 'hold'; readonly pages: Uint8Array }
  /** Send some or all of `pages`, and respond with `filled`. */
  | { readonly type: 'fill'; readonly standby: NodeId; readonly pages: Uint8Array }
  /** Send the checkpoint: as a delta against `base`, or else as the full `pages`. */
  | {
      readonly type: 'send-epoch'
      readonly standby: NodeId
      readonly base?: Version
      readonly pages?: Uint8Array
    }
  | { readonly type: 'phase'; readonly standby: NodeId; readonly phase: StandbyPhase }
  /** Every attached standby that was in sync holds the checkpoint. `by` omits unusable ones. */
  | {
      readonly type: 'acknowledged'
      readonly name: EpochName
      readonly by: readonly NodeId[]
      readonly mismatchPages?: number
    }
  /** Close the channel, because this standby cannot be served. */
  | { readonly type: 'drop'; readonly standby: NodeId; readonly error: Error }
