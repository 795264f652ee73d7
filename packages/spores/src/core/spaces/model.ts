/**
 * Key spaces are additional stores beside that of `KeyValueState`. Each has its own revisions,
 * history and leases, and etcd's data model. No request reads one, so only replicas can. Types
 * only.
 */

/**
 * The single `key`, or the keys from `key` up to but excluding `end`. An `end` of '' means no upper
 * bound.
 */
export interface SpaceRange {
  readonly key: string
  readonly end?: string | undefined
}

/** A key's state after one revision. */
export interface SpaceItem {
  readonly key: string
  readonly value: Uint8Array
  readonly createRevision: number
  readonly modRevision: number
  /** The number of puts since the key was created, or 0 if it was deleted. */
  readonly version: number
  /** The lease id, a signed 64-bit number. 0n means none. */
  readonly lease: bigint
  /** The item that this one replaced, until it is compacted. */
  readonly previous: SpaceItem | undefined
}

/**
 * A comparison, which must hold for every key in the range. In an empty range, numbers count as 0
 * and value comparisons fail.
 */
export type SpaceCompare = {
  readonly range: SpaceRange
  readonly is: 'equal' | 'greater' | 'less' | 'unequal'
} & (
  | { readonly of: 'version' | 'createRevision' | 'modRevision' | 'lease'; readonly to: bigint }
  | { readonly of: 'value'; readonly to: Uint8Array }
)

/**
 * A transaction. All comparisons, even nested ones, see the prior state. Steps see earlier steps.
 */
export interface SpaceTransaction {
  readonly type: 'transact'
  readonly compare: readonly SpaceCompare[]
  readonly success: readonly SpaceStep[]
  readonly failure: readonly SpaceStep[]
}

export type SpaceStep =
  | {
      readonly type: 'get'
      readonly range: SpaceRange
      /** The revision to read, or 0 for the newest. */
      readonly revision: number
      /** The maximum number of items. If absent, all are read. */
      readonly limit?: number | undefined
    }
  /** An undefined value or lease is left unchanged, and the key must then exist. */
  | {
      readonly type: 'put'
      readonly key: string
      readonly value: Uint8Array | undefined
      readonly lease: bigint | undefined
    }
  | { readonly type: 'delete'; readonly range: SpaceRange }
  | SpaceTransaction

export type SpaceChange =
  | SpaceTransaction
  | { readonly type: 'grant'; readonly lease: bigint; readonly ttlSeconds: number }
  | { readonly type: 'revoke'; readonly lease: bigint }
  /** Proposed by the leader. It ends the lease only if its id has not been granted again. */
  | { readonly type: 'expire'; readonly lease: bigint; readonly serial: bigint }
  /** Discards the history before this revision. */
  | { readonly type: 'compact'; readonly revision: number }

export interface StepResult {
  /** The space's revision after this step. */
  readonly revision: number
  /** The items that a get read, or that a put or delete replaced. */
  readonly items: readonly SpaceItem[]
  /** The number of such items, ignoring the limit. */
  readonly count: number
  /** False if a transaction took its `failure` branch. */
  readonly succeeded: boolean
  /** The results of a transaction's steps. */
  readonly steps: readonly StepResult[]
}

/** Why a change had no effect. */
export type SpaceRefusal =
  | 'compacted'
  | 'future-revision'
  | 'key-not-found'
  | 'lease-not-found'
  | 'lease-exists'
  | 'leases-full'
  | 'full'

export type SpaceOutcome = StepResult | SpaceRefusal

/** One space as this replica has applied it. It changes between turns of the event loop. */
export interface SpaceView {
  /** The newest revision, which is 1 if nothing has changed yet. */
  readonly revision: number
  /** The history before this revision is discarded. 0 if nothing has been compacted. */
  readonly compactRevision: number
  /** The size of items and history, as the limits count it. */
  readonly bytes: number
  /** Returns a revision's changes in step order, or none if it is compacted or in the future. */
  changesOf(revision: number): readonly SpaceItem[]
  readonly leases: ReadonlyMap<bigint, SpaceLease>
}

export interface SpaceLease {
  /** A number that is unique across all spaces and never reused. */
  readonly serial: bigint
  readonly ttlSeconds: number
  readonly keys: ReadonlySet<string>
}

/** Callbacks that run while a log entry is applied. They must not throw or change the state. */
export interface SpacesObserver {
  /** Returns whether a local caller waits for this change. If not, its gets are skipped. */
  isAwaited(ticket: number): boolean
  applied(space: string, ticket: number, outcome: SpaceOutcome): void
  /** Called just before the history before this revision is discarded. */
  forgets(space: string, revision: number): void
}
