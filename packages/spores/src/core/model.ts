/**
 * The words of the Primary Spore: what stands in its log, what clients ask, what they are answered.
 * Types only. Keys, values and limits are those of `KeyValueState` in `@mycelium/interface`.
 */
import type { KeyRange, KeyValue, NodeId, Revision, Transaction } from '@mycelium/interface'

/** Of a time-to-live lease; never given twice, not even after a restore. */
export type LeaseId = bigint

/**
 * Of a client's session: index of the log entry that opened it, above what generations before have
 * used. Never given twice, not even after a restore.
 */
export type SessionId = number

// ---- the log

/** What changes the state. Deterministic: says nothing of clocks, keys or networks. */
export type Operation =
  | { readonly type: 'transact'; readonly transaction: Transaction }
  | { readonly type: 'grant'; readonly ttlMs: number }
  | { readonly type: 'revoke'; readonly leaseId: LeaseId }
  /** Changes of key spaces. What came of them, their node sees when it applies them. */
  | { readonly type: 'space'; readonly bytes: Uint8Array }

/** One entry of the log. */
export type Command =
  /** Begins the numbering of a client's operations. */
  | { readonly type: 'open-session'; readonly node: NodeId }
  /**
   * An operation of a client, executed once however often it stands in the log (dissertation,
   * section 6.3). The client has the answers of all operations below `answeredBelow`.
   */
  | {
      readonly type: 'client'
      /** Who asked, as its connection says: the leader fills it in. */
      readonly node: NodeId
      readonly session: SessionId
      /** 1, 2, 3 ... in this session. */
      readonly sequence: number
      readonly answeredBelow: number
      readonly operation: Operation
    }
  /** Of the leader itself; whatever it may not do twice, it compares first. */
  | { readonly type: 'server'; readonly operation: Operation }
  /** Forgets what was before this revision. */
  | { readonly type: 'compact'; readonly revision: Revision }
  /** First entry after a restore: epochs of leases and ids are above everything given before. */
  | { readonly type: 'restored'; readonly generation: number }
  /** From here on there are key spaces, and no older version keeps the state. */
  | { readonly type: 'open-spaces' }

export type OperationResult =
  | { readonly type: 'transacted'; readonly succeeded: boolean; readonly revision: Revision }
  | { readonly type: 'granted'; readonly leaseId: LeaseId }
  | { readonly type: 'revoked' }
  | { readonly type: 'applied' }
  | { readonly type: 'refused'; readonly why: OperationRefusal }

/** Why an operation changed nothing; the same at every member. */
export type OperationRefusal =
  /** A put or a revoke names a time-to-live lease that is not there. */
  | { readonly code: 'lease-not-found'; readonly leaseId: LeaseId }
  /** The lease belongs to another node than the one that asks. */
  | { readonly code: 'lease-of-another'; readonly leaseId: LeaseId }
  /** The quota is used up: only what frees room goes on. */
  | { readonly code: 'full' }
  /** More would change at once, or at the end of a lease, than `REVISION_BYTES_MAX` allows. */
  | { readonly code: 'too-large' }
  /** The leases are as many as may be. */
  | { readonly code: 'leases-full' }
  /** The session was forgotten: nobody knows whether an earlier copy was executed. */
  | { readonly code: 'session-lost' }

export type CommandResult =
  | { readonly type: 'session'; readonly session: SessionId }
  | { readonly type: 'result'; readonly result: OperationResult }
  | { readonly type: 'done' }
  /** The entry holds no command that this version knows: nothing was done, at no member. */
  | { readonly type: 'malformed' }

// ---- what clients ask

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
      /** Absent: the newest. */
      readonly revision?: Revision
      readonly limit: number
      /** False: of whatever this member has applied. */
      readonly isLinearizable: boolean
    }
  | { readonly type: 'keep-alive'; readonly leaseId: LeaseId }
  /**
   * Changes of a range from a revision on, as soon as there are any, or an answer without changes
   * after `waitMs`. Any member answers it.
   */
  | {
      readonly type: 'poll'
      readonly range: KeyRange
      readonly from: Revision
      readonly waitMs: number
    }
  /** Who leads, who is a member: any member answers, a linearizable view only the leader. */
  | { readonly type: 'members' }
  /** A node that keeps a log offers itself, or says again that it is there. Leader only. */
  | { readonly type: 'attach'; readonly candidate: Candidate }
  | { readonly type: 'change-members'; readonly change: MembersChange }
  /** Who answers at all knows key spaces. `isWanted`: the leader is to open them. */
  | { readonly type: 'spaces'; readonly isWanted: boolean }
  | {
      readonly type: 'space-lease'
      readonly space: string
      readonly lease: bigint
      readonly isRenewal: boolean
    }

/** A node that may keep the state, and as what. */
export interface Candidate {
  /** `<NodeId>/<disk id>`: with another disk it is another member. */
  readonly raftId: string
  /** It stays and has a disk: fit for voting. */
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
  /** As the leader sees it; absent elsewhere. */
  readonly isActive?: boolean
  /** Entries that it lacks; absent elsewhere. */
  readonly lag?: number
}

export interface MembersView {
  /** Name of the Raft group: a restored one is another, with a higher generation before the dot. */
  readonly group: string
  readonly term: number
  readonly leader?: NodeId
  readonly members: readonly MemberView[]
  /** Voters that there would be with as many fit nodes as are known; 0: not the leader. */
  readonly votersWanted: number
  readonly revision: Revision
  readonly compactRevision: Revision
  readonly stateBytes: number
  readonly quotaBytes: number
}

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
  /** `next`: from where to ask again. */
  | { readonly type: 'changes'; readonly batches: readonly ChangeBatch[]; readonly next: Revision }
  | { readonly type: 'members'; readonly view: MembersView }
  /** Taken note of; messages of the group carry its name. */
  | { readonly type: 'attached'; readonly group: string }
  | { readonly type: 'done' }
  /** Without `time`: there is no such lease. */
  | {
      readonly type: 'space-lease'
      readonly time?: { readonly ttlSeconds: number; readonly leftMs: number }
    }
  | { readonly type: 'failed'; readonly why: PrimaryFailure }

/** All changes of one revision inside the range of a watch. */
export interface ChangeBatch {
  readonly revision: Revision
  readonly changes: readonly {
    readonly key: string
    /** Absent: deleted. */
    readonly current?: KeyValue
  }[]
}

export type PrimaryFailure =
  /** Ask `leader`, or somebody else. Surely not executed. */
  | { readonly code: 'not-leader'; readonly leader?: NodeId }
  /** It was proposed, and then leadership was lost. Repeat it under its number. */
  | { readonly code: 'unknown' }
  /** Too much is under way, or a change is not possible now. Surely not executed. */
  | { readonly code: 'busy' }
  | { readonly code: 'compacted'; readonly compactRevision: Revision }
  | { readonly code: 'future-revision'; readonly revision: Revision }
  | { readonly code: 'lease-not-found'; readonly leaseId: LeaseId }
  /** The writer may not write this, or did not sign it. */
  | { readonly code: 'denied'; readonly reason: string }
  /** The change of members makes no sense; `reason` in words. */
  | { readonly code: 'refused'; readonly reason: string }
