/** The types of the Raft dissertation (Ongaro 2014). Terms and log indexes are safe integers. */

/** The id of a member, such as a `NodeId`. Ids are compared and ordered as strings. */
export type RaftId = string

/** A Raft term. It is 0 before the first one. */
export type Term = number
/** The index of a log entry. 0 is the position before the first entry. */
export type LogIndex = number

/** The term and index that identify a log entry. */
export interface EntryId {
  readonly term: Term
  readonly index: LogIndex
}

/** A log entry: data for the state machine, or a membership change. */
export type Entry = EntryId &
  (
    | { readonly kind: 'normal'; readonly data: Uint8Array }
    | { readonly kind: 'change'; readonly change: MembershipChange }
  )

/** The content of an entry, before it has a term and an index. */
export type Proposal =
  | { readonly kind: 'normal'; readonly data: Uint8Array }
  | { readonly kind: 'change'; readonly change: MembershipChange }

/**
 * A set of membership changes that take effect together (section 4.3). Changing more than one voter
 * needs a joint configuration. `implicit` leaves it automatically, and `explicit` when an empty
 * change is applied. `auto` uses one only if necessary, and leaves it automatically. An `auto`
 * change with no `changes` leaves the joint configuration.
 */
export interface MembershipChange {
  readonly transition: 'auto' | 'implicit' | 'explicit'
  readonly changes: readonly SingleChange[]
  /** The proposer's opaque value, returned with the applied entry. */
  readonly context?: Uint8Array
}

export interface SingleChange {
  /** `add-learner` demotes a voter. */
  readonly type: 'add-voter' | 'add-learner' | 'remove'
  readonly id: RaftId
}

/** The members of a group. All lists are sorted. */
export interface Membership {
  readonly voters: readonly RaftId[]
  /** The old voters of a joint configuration. It is empty otherwise. */
  readonly votersOutgoing: readonly RaftId[]
  readonly learners: readonly RaftId[]
  /** The old voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly RaftId[]
  /** True if the joint configuration is left automatically. */
  readonly autoLeave: boolean
}

/** The state that must be durable before messages that depend on it are sent. */
export interface HardState {
  readonly term: Term
  readonly vote: RaftId | undefined
  /** The commit index. It is only a hint: if it is lost, the leader sends it again. */
  readonly commit: LogIndex
}

/** The volatile state, which is not persisted. */
export interface SoftState {
  readonly role: Role
  readonly leader: RaftId | undefined
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

/** The state machine and membership at one log entry. */
export interface Snapshot {
  /** The last entry that the snapshot includes. */
  readonly id: EntryId
  readonly membership: Membership
  /** The serialized state machine, which is opaque to the core. */
  readonly data: Uint8Array
}

/** The sender, recipient and term of a message. */
export interface Addressed {
  readonly from: RaftId
  readonly to: RaftId
  readonly term: Term
}

/** A message between two members. */
export type Message = Addressed &
  (
    | {
        readonly type: 'append'
        readonly previous: EntryId
        readonly entries: readonly Entry[]
        readonly commit: LogIndex
      }
    | {
        readonly type: 'append-response'
        /** The last matching index if accepted, or the `previous.index` that was rejected. */
        readonly index: LogIndex
        /** The follower's best guess of where the logs still agree. */
        readonly rejected?: EntryId
      }
    | {
        readonly type: 'heartbeat'
        readonly commit: LogIndex
        /** The round, from 1 in each term. A response proves who led when this was sent. */
        readonly round: number
      }
    | { readonly type: 'heartbeat-response'; readonly round: number }
    | {
        readonly type: 'vote' | 'pre-vote'
        readonly last: EntryId
        /** True for a leadership transfer, which overrides leases. */
        readonly isTransfer: boolean
      }
    | {
        readonly type: 'vote-response' | 'pre-vote-response'
        readonly isGranted: boolean
        /** The last entry that the voter knows to be committed. */
        readonly commit: EntryId
      }
    | { readonly type: 'snapshot'; readonly snapshot: Snapshot }
    | { readonly type: 'timeout-now' }
    | { readonly type: 'transfer-leader'; readonly transferee: RaftId }
    | { readonly type: 'propose'; readonly proposals: readonly Proposal[] }
    | { readonly type: 'read-index'; readonly context: Uint8Array }
    | {
        readonly type: 'read-index-response'
        readonly context: Uint8Array
        readonly index: LogIndex
      }
  )

export type MessageType = Message['type']
export type MessageOf<Type extends MessageType> = Extract<Message, { readonly type: Type }>

/**
 * A confirmed read. Once `index` is applied, it sees every write acknowledged before the request.
 */
export interface ReadState {
  readonly index: LogIndex
  readonly context: Uint8Array
}

/**
 * A batch of work for the caller. Persist `hardState`, `snapshot` and `entries` (without a sync if
 * `mustSync` is false), then send `afterPersist`. `messages` may be sent at any time. Apply
 * `snapshot` and `committed`.
 *
 * Each `Ready` must be persisted atomically and in order. If an entry survived without the commit
 * index that came with it, a member could vote under a configuration that is two changes old.
 */
export interface Ready {
  /** The sequence number, from 1, to pass to `persisted`. */
  readonly number: number
  /** The new soft state, if it changed. */
  readonly softState?: SoftState
  /** The new hard state, if it changed. */
  readonly hardState?: HardState
  /** The entries to append. They replace any existing entries from their first index on. */
  readonly entries: readonly Entry[]
  /** A snapshot that replaces the log and the state machine. */
  readonly snapshot?: Snapshot
  readonly committed: readonly Entry[]
  readonly messages: readonly Message[]
  /** The messages to send only once this and all earlier batches are durable. */
  readonly afterPersist: readonly Message[]
  readonly readStates: readonly ReadState[]
  readonly mustSync: boolean
}
