/**
 * The vocabulary of the shared state: log entries, client requests and responses. Types only. Keys,
 * values and limits are those of `KeyValueState` in `@mycelium/interface`.
 */
import type { KeyRange, KeyValue, NodeId, Revision, Transaction } from '@mycelium/interface'
import type { StoreCommand, StoreOperation } from './extensions.ts'

/** The id of a TTL lease. It is never reused, not even after a restore. */
export type LeaseId = bigint

/**
 * The id of a client session: the index of the log entry that opened it, offset above those of
 * earlier generations. It is never reused, not even after a restore.
 */
export type SessionId = number

// ---- the log

/**
 * A change to the state. It is deterministic and independent of clocks, signing keys and networks.
 */
export type Operation =
  | { readonly type: 'transact'; readonly transaction: Transaction }
  | { readonly type: 'grant'; readonly ttlMs: number }
  | { readonly type: 'revoke'; readonly leaseId: LeaseId }
  /** Changes to key spaces. The proposing node learns their results when it applies them. */
  | { readonly type: 'space'; readonly bytes: Uint8Array }
  | StoreOperation

/** One entry of the log. */
export type Command =
  /** Opens a session, in which a client numbers its operations. */
  | { readonly type: 'open-session'; readonly node: NodeId }
  /**
   * A client's operation. It is executed once, however often it is in the log (Ongaro's
   * dissertation, section 6.3). The client has the results of all operations below `answeredBelow`.
   */
  | {
      readonly type: 'client'
      /** The requesting node. The leader fills it in from the connection. */
      readonly node: NodeId
      readonly session: SessionId
      /** The operation's number in its session, starting at 1. */
      readonly sequence: number
      readonly answeredBelow: number
      readonly operation: Operation
    }
  /** The leader's own operation. Whatever must not happen twice is guarded by a comparison. */
  | { readonly type: 'server'; readonly operation: Operation }
  /** Discards the history before this revision. */
  | { readonly type: 'compact'; readonly revision: Revision }
  /** The first entry after a restore. It moves epochs and ids above all that were issued before. */
  | { readonly type: 'restored'; readonly generation: number }
  /** Enables key spaces. From here on, older versions cannot replicate the state. */
  | { readonly type: 'open-spaces' }
  | StoreCommand

export type OperationResult =
  | { readonly type: 'transacted'; readonly succeeded: boolean; readonly revision: Revision }
  | { readonly type: 'granted'; readonly leaseId: LeaseId }
  | { readonly type: 'revoked' }
  | { readonly type: 'applied' }
  | { readonly type: 'incremented'; readonly value: number; readonly revision: Revision }
  | { readonly type: 'refused'; readonly why: OperationRefusal }

/** Why an operation changed nothing. Every replica reaches the same result. */
export type OperationRefusal =
  /** A put or a revoke names a TTL lease that does not exist. */
  | { readonly code: 'lease-not-found'; readonly leaseId: LeaseId }
  /** The lease belongs to a node other than the requester. */
  | { readonly code: 'lease-of-another'; readonly leaseId: LeaseId }
  /** The quota is used up. Only operations that free space succeed. */
  | { readonly code: 'full' }
  /** The change, or the expiry of its lease, would exceed `REVISION_BYTES_MAX`. */
  | { readonly code: 'too-large' }
  /** The number of leases is at its limit. */
  | { readonly code: 'leases-full' }
  /** The session was evicted, so it is unknown whether an earlier attempt was executed. */
  | { readonly code: 'session-lost' }
  /** The value to increment is no decimal integer, or the sum would be no safe integer. */
  | { readonly code: 'not-integer' | 'overflow' }

export type CommandResult =
  | { readonly type: 'session'; readonly session: SessionId }
  | { readonly type: 'result'; readonly result: OperationResult }
  | { readonly type: 'done' }
  /** The entry holds no command that this version knows, so no replica did anything. */
  | { readonly type: 'malformed' }

// ---- client requests

export type PrimaryRequest =
  | { readonly type: 'open-session' }
  | {
      readonly type: 'execute'
      readonly session: SessionId
      readonly sequence: number
      readonly answeredBelow: number
      readonly operation: Operation
    }
  | {
      readonly type: 'range'
      readonly range: KeyRange
      /** The revision to read. If absent, the newest. */
      readonly revision?: Revision
      readonly limit: number
      /** If false, the replica reads whatever it has applied. */
      readonly isLinearizable: boolean
    }
  | { readonly type: 'keep-alive'; readonly leaseId: LeaseId }
  /**
   * A long poll for changes to a range from a revision on. It returns as soon as there are any, or
   * empty after `waitMs`. Any replica serves it.
   */
  | {
      readonly type: 'poll'
      readonly range: KeyRange
      readonly from: Revision
      readonly waitMs: number
    }
  /**
   * Asks for the leader and members. Any replica responds, but only the leader's view is current.
   */
  | { readonly type: 'members' }
  /** A node with a log offers itself as a replica, or repeats its offer. Leader only. */
  | { readonly type: 'attach'; readonly candidate: Candidate }
  | { readonly type: 'change-members'; readonly change: MembersChange }
  /**
   * Probes for key space support, which any response proves. `isWanted` asks the leader to enable
   * them.
   */
  | { readonly type: 'spaces'; readonly isWanted: boolean }
  /** The same for the extensions of a store. */
  | { readonly type: 'extensions'; readonly isWanted: boolean }
  | {
      readonly type: 'space-lease'
      readonly space: string
      readonly lease: bigint
      readonly isRenewal: boolean
    }

/** A node that offers itself as a replica. */
export interface Candidate {
  /** `<NodeId>/<disk id>`. With another disk, the node is another Raft member. */
  readonly raftId: string
  /** True if the node is long-lived and has a disk, so it may vote. */
  readonly maySteer: boolean
  readonly uptimeMs: number
}

export interface MembersChange {
  readonly type: 'add' | 'promote' | 'demote' | 'remove'
  readonly node: NodeId
}

export interface MemberView {
  readonly raftId: string
  readonly node: NodeId
  readonly role: 'leader' | 'voter' | 'learner'
  /** Whether the leader hears from it. Absent on other replicas. */
  readonly isActive?: boolean
  /** The number of entries that it lacks. Absent on other replicas. */
  readonly lag?: number
}

/** One replica's view of the Raft group and of the state's size. */
export interface MembersView {
  /**
   * The Raft group's name. A restore creates a new one, with a higher generation before the dot.
   */
  readonly group: string
  readonly term: number
  readonly leader?: NodeId
  readonly members: readonly MemberView[]
  /** The number of voters that the known eligible nodes allow. 0 if this replica does not lead. */
  readonly votersWanted: number
  readonly revision: Revision
  readonly compactRevision: Revision
  readonly stateBytes: number
  readonly quotaBytes: number
}

/** The response to a {@link PrimaryRequest}. */
export type PrimaryAnswer =
  | { readonly type: 'session'; readonly session: SessionId }
  | { readonly type: 'result'; readonly result: OperationResult }
  | {
      readonly type: 'range'
      readonly items: readonly KeyValue[]
      readonly more: boolean
      readonly revision: Revision
    }
  | { readonly type: 'alive' }
  /** `next` is the revision to continue from. */
  | { readonly type: 'changes'; readonly batches: readonly ChangeBatch[]; readonly next: Revision }
  | { readonly type: 'members'; readonly view: MembersView }
  /** The offer is recorded. Raft messages carry the name `group`. */
  | { readonly type: 'attached'; readonly group: string }
  | { readonly type: 'done' }
  /** `time` is absent if the lease does not exist. */
  | {
      readonly type: 'space-lease'
      readonly time?: { readonly ttlSeconds: number; readonly leftMs: number }
    }
  | { readonly type: 'failed'; readonly why: PrimaryFailure }

/** All changes of one revision within a watch's range. */
export interface ChangeBatch {
  readonly revision: Revision
  readonly changes: readonly {
    readonly key: string
    /** Absent if the key was deleted. */
    readonly current?: KeyValue
  }[]
}

export type PrimaryFailure =
  /** Certainly not executed. Retry at `leader` or another node. */
  | { readonly code: 'not-leader'; readonly leader?: NodeId }
  /** Leadership was lost after the proposal. Retry under the same sequence number. */
  | { readonly code: 'unknown' }
  /** Certainly not executed, because too much is in flight or the change is not possible now. */
  | { readonly code: 'busy' }
  | { readonly code: 'compacted'; readonly compactRevision: Revision }
  | { readonly code: 'future-revision'; readonly revision: Revision }
  | { readonly code: 'lease-not-found'; readonly leaseId: LeaseId }
  /** The writer may not write this key, or did not sign the record. */
  | { readonly code: 'denied'; readonly reason: string }
  /** The membership change is invalid. `reason` says why. */
  | { readonly code: 'refused'; readonly reason: string }
