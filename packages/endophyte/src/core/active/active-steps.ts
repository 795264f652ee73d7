/** The states, inputs and effects of an active host's core. */
import type { FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import type { RecordInput } from '../checkpoint/output-commit.ts'
import type { VmDeparture } from '../vm-record.ts'

/** The last three states are final. */
export type ActiveState =
  | 'running'
  /** The guest has to end for good, and the record does not say so yet. */
  | 'shutting-down'
  /** The lease is transferred to a standby. The guest may still have to resume here. */
  | 'handed-over'
  /** A lease that lasts was lost. The guest is saved, since the successor may fail too. */
  | 'deposed'
  | 'ended'

/** What the shell observes at the moment of a step. */
export interface ActiveFacts {
  readonly now: MonotonicMs
  readonly lease: {
    readonly epoch: FencingEpoch
    readonly lasts?: boolean
    readonly validUntil: MonotonicMs
    readonly lost: { readonly aborted: boolean; readonly reason: unknown }
  }
  readonly hasDisk: boolean
  /** The committed in-sync set. Without a quorum, it may name a standby that is lost. */
  readonly inSync: readonly NodeId[]
  /** The standbys that are connected, and have shown that they hold a checkpoint. */
  readonly connected: readonly NodeId[]
  /** True if the committed record has the departure of the current move. */
  readonly hasDeparted: boolean
}

export type ActiveInput =
  /** The guest is paused for a move, and its final checkpoint is in flight. */
  | { readonly type: 'paused'; readonly departure: VmDeparture }
  /** The target has that checkpoint. The answer is `stay`, or an `end` with a transfer. */
  | { readonly type: 'arrived'; readonly to: NodeId }
  /** The target will not get that checkpoint. */
  | { readonly type: 'not-arrived'; readonly error: Error }
  /** The record was updated, or the time of `nextDeadline` has come. */
  | { readonly type: 'tick' }
  /** The VM is to end for good, or the guest has powered off. */
  | { readonly type: 'shut-down' | 'powered-off' }
  /** The answer to `capture-last`. */
  | { readonly type: 'captured-last'; readonly isCaptured: boolean }
  /** The record says that the guest has shut down. */
  | { readonly type: 'stopped' }
  /** The lease is lost, or a gateway has seen a later one. */
  | { readonly type: 'lease-lost' }
  /** A request of the guest has failed, or the disk has failed in a way that it cannot be told. */
  | { readonly type: 'disk-error' | 'disk-broken'; readonly cause: unknown }
  /** The disk hangs, and a standby that may take over has shown that its own works. */
  | { readonly type: 'disk-hung' }
  /** A periodic check has found this fault. */
  | { readonly type: 'disk-missing' | 'qemu-hung'; readonly error: Error }
  /** QEMU or the replication has failed, which the guard may have caused. */
  | { readonly type: 'failed'; readonly error: Error }
  /** The VM has to end here. There is no `reason` if it was stopped. */
  | { readonly type: 'end'; readonly reason: Error | undefined }

/** Stop replicating, end QEMU, and then release the lease. */
export interface EndEffect {
  readonly type: 'end'
  readonly reason: Error | undefined
  /** What must happen before QEMU ends. */
  readonly first?: { readonly type: 'transfer'; readonly to: NodeId } | { readonly type: 'save' }
}

export type ActiveEffect =
  /** Pass this input to output commit. */
  | { readonly type: 'protect'; readonly input: RecordInput }
  /** Cancel the move with this error, and let the guest continue here. */
  | { readonly type: 'stay'; readonly error: Error }
  /** Send a final checkpoint to the standbys. Answer with `captured-last`. */
  | { readonly type: 'capture-last' }
  | { readonly type: 'end-checkpoints' }
  /** Let the guest see the error of its disk, because no standby could take over. */
  | { readonly type: 'show-disk-error'; readonly cause: unknown }
  | EndEffect
