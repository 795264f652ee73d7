/** The states, inputs and effects of a standby's core. */
import type { CheckpointName, FencingEpoch, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { NotInSyncError } from '../../errors.ts'
import type {
  KnownLease,
  LeaseClaim,
  LeaseConfig,
  LeaseOperation,
  LeaseResult,
} from '../lease/lease-request.ts'
import type { VmRecord } from '../vm-record.ts'

export interface StandbyConfig extends LeaseConfig {
  readonly vm: string
  /** Returns the name under which a node holds the lease. */
  readonly holderOf?: ((node: NodeId) => NodeId) | undefined
}

/** One attempt to take over. It ends when contact with the active host is restored. */
export interface Attempt {
  /** When contact was lost. */
  readonly missedAt: MonotonicMs
  /** The version of the lease that was tried last. */
  readonly tried: bigint
}

/** The states that have an `attempt` return to `following` when contact is restored. */
export type StandbyState =
  /** It is in contact with the active host, or has not met one yet. */
  | { readonly name: 'following' }
  /** It reads the lease, because the record that it knows does not let it take over. */
  | { readonly name: 'reading'; readonly attempt: Attempt }
  /** The failed active host may have an update in flight that names this node. */
  | { readonly name: 'awaiting-update'; readonly attempt: Attempt; readonly record: VmRecord }
  /** It is the target of a move, and ends its replication before it asks for the lease. */
  | { readonly name: 'preparing'; readonly attempt: Attempt; readonly claim: LeaseClaim }
  /** It has stalled itself, and gives an active host whose kernel answers more time. */
  | { readonly name: 'patient'; readonly attempt: Attempt }
  /** It asks for the lease, and still acknowledges checkpoints. */
  | { readonly name: 'requesting'; readonly attempt: Attempt }
  /** The lease server has failed, and is asked again after a delay. */
  | { readonly name: 'backing-off'; readonly attempt: Attempt }
  /** It may not take over, until a checkpoint or an update of the record changes that. */
  | { readonly name: 'refused'; readonly attempt: Attempt }
  /** It has the lease, and loads the guest. */
  | { readonly name: 'promoting' }
  /** The guest is loaded, and belongs to the active role. This state is final. */
  | { readonly name: 'taken-over' }
  /** There will be no takeover. This state is final. */
  | { readonly name: 'ended' }

/** What the shell observes at the moment of a step. Replication changes it between steps. */
export interface StandbyFacts {
  readonly now: MonotonicMs
  readonly unixMs: UnixMs
  /** The last complete checkpoint. It is undefined while the memory is being filled. */
  readonly checkpoint: CheckpointName | undefined
  /** The highest fencing epoch that the replica has seen. */
  readonly fencing: FencingEpoch
  /** False if the VM has a disk, and this copy lacks some of it. */
  readonly isDiskWhole: boolean
}

/** The core passes a `Lease` and a `Channel` on to its effects, and never looks into them. */
export type StandbyInput<Lease, Channel> =
  | LeaseResult<Lease>
  /** An active host has opened a channel. `purpose` is `vm/<vm>/ram/<fencing epoch>`. */
  | { readonly type: 'opened'; readonly channel: Channel; readonly purpose: string }
  /** The guest has just moved away from this host, which has kept its final checkpoint. */
  | { readonly type: 'stayed' }
  /** The channel has lost its link, or has got it back. */
  | { readonly type: 'link'; readonly isUp: boolean }
  /** The channel has ended. There is no `reason` if the active host closed it in good order. */
  | { readonly type: 'closed'; readonly reason: string | undefined }
  /** The failure detector has changed its verdict on the active host's machine. */
  | { readonly type: 'machine'; readonly isDown: boolean; readonly isLinkUp: boolean }
  /** This process has just been unable to run for that long. */
  | { readonly type: 'stalled'; readonly ms: number }
  /** A checkpoint has reached the memory and the disk. */
  | { readonly type: 'applied'; readonly checkpoint: CheckpointName }
  /** The watch of the lease has shown a view. */
  | { readonly type: 'lease-seen'; readonly view: KnownLease }
  /** While the lease is required, that of the active host must not be cut short. */
  | { readonly type: 'lease-required'; readonly isOn: boolean }
  /** The answer to `load-early`. The load itself may still be under way. */
  | { readonly type: 'replication-ended' }
  /** The answer to `promote`. Unless the state is then `taken-over`, release the lease. */
  | { readonly type: 'promoted' }
  /** The waiting QEMU has ended. */
  | { readonly type: 'exited'; readonly error: Error }
  /** The files of the disk were removed or replaced. They are still open here. */
  | { readonly type: 'disk-missing'; readonly error: Error }
  /** The standby cannot go on, or was stopped. */
  | { readonly type: 'failed'; readonly error: Error }

/** Load the guest under a lease. Answer with `promoted`, or release it and send `failed`. */
export interface PromoteEffect<Lease> {
  readonly type: 'promote'
  readonly lease: Lease
  /** The record as committed with the grant. */
  readonly record: Uint8Array
  /** The other standbys that go on from the last checkpoint. */
  readonly standbys: readonly NodeId[]
  readonly missedAt: MonotonicMs
  readonly grantedAt: MonotonicMs
}

export type StandbyEffect<Lease, Channel> =
  /** Only one operation runs at a time: each cancels the one before it. */
  | LeaseOperation
  | { readonly type: 'cancel' }
  /** Replicate from this channel instead of the former one. */
  | { readonly type: 'follow'; readonly channel: Channel; readonly watchesMachine: boolean }
  | { readonly type: 'reject'; readonly channel: Channel; readonly error: NotInSyncError }
  /**
   * Acknowledge no further checkpoint, and load the last one without the lease. The active host is
   * to close the channel. Answer with `replication-ended`.
   */
  | { readonly type: 'load-early' }
  /** Acknowledge no further checkpoint, and end the channel. */
  | { readonly type: 'end-replication' }
  | PromoteEffect<Lease>
  /** These four are only reported. */
  | { readonly type: 'patient' }
  | { readonly type: 'contact-lost'; readonly why: string }
  | { readonly type: 'retrying'; readonly why: string }
  | { readonly type: 'refused'; readonly error: NotInSyncError }
  /** End this standby, so that it no longer counts as in sync. */
  | { readonly type: 'end'; readonly error: Error }
