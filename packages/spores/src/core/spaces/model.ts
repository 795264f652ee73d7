/**
 * Key spaces: stores beside that of `KeyValueState`, each with revisions, history and leases of its
 * own, and with the data model of etcd. Types only. No message reads one: only keepers can.
 */

/** `key` alone; or with `end` all from `key` up to before it, and with an `end` of '' all after. */
export interface SpaceRange {
  readonly key: string
  readonly end?: string | undefined
}

/** What a revision has made of a key. */
export interface SpaceItem {
  readonly key: string
  readonly value: Uint8Array
  readonly createRevision: number
  readonly modRevision: number
  /** Puts since it was created; 0: it was deleted. */
  readonly version: number
  /** Signed, 64 bits; 0n: none. */
  readonly lease: bigint
  /** What it replaced, until that is compacted. */
  readonly previous: SpaceItem | undefined
}

/** Holds if it does for each key of the range. Where none is, numbers are 0 and no value holds. */
export type SpaceCompare = {
  readonly range: SpaceRange
  readonly is: 'equal' | 'greater' | 'less' | 'unequal'
} & (
  | { readonly of: 'version' | 'createRevision' | 'modRevision' | 'lease'; readonly to: bigint }
  | { readonly of: 'value'; readonly to: Uint8Array }
)

/** All compares, nested ones too, see what stood before it. Steps see the steps before them. */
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
      /** 0: the newest. */
      readonly revision: number
      /** Absent: all. */
      readonly limit?: number | undefined
    }
  /** What is absent stays as it is; the key must be there then. */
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
  /** Of the leader: ends the lease only if its id was not granted anew. */
  | { readonly type: 'expire'; readonly lease: bigint; readonly serial: bigint }
  /** Forgets what stood before this revision. */
  | { readonly type: 'compact'; readonly revision: number }

export interface StepResult {
  /** Of the space after this step. */
  readonly revision: number
  /** That a get has read, or a put or a delete has replaced. */
  readonly items: readonly SpaceItem[]
  /** The same without a limit. */
  readonly count: number
  /** False: a transaction has taken its `failure`. */
  readonly succeeded: boolean
  /** Of the steps of a transaction. */
  readonly steps: readonly StepResult[]
}

/** Why nothing was done. */
export type SpaceRefusal =
  | 'compacted'
  | 'future-revision'
  | 'key-not-found'
  | 'lease-not-found'
  | 'lease-exists'
  | 'leases-full'
  | 'full'

export type SpaceOutcome = StepResult | SpaceRefusal

/** One space as a keeper has applied it. It changes between turns of the event loop. */
export interface SpaceView {
  /** 1: nothing has changed yet. */
  readonly revision: number
  /** What stood before it is forgotten; 0: nothing is. */
  readonly compactRevision: number
  /** Of items and history, as the limits count them. */
  readonly bytes: number
  /** In the order of its steps; none of a revision that is compacted, or not yet. */
  changesOf(revision: number): readonly SpaceItem[]
  readonly leases: ReadonlyMap<bigint, SpaceLease>
}

export interface SpaceLease {
  /** Of all spaces, and never given twice. */
  readonly serial: bigint
  readonly ttlSeconds: number
  readonly keys: ReadonlySet<string>
}

/** Is told while an entry of the log is applied: must not throw, and not change the state. */
export interface SpacesObserver {
  /** Does anybody here wait for this change? If not, its gets are left out. */
  isAwaited(ticket: number): boolean
  applied(space: string, ticket: number, outcome: SpaceOutcome): void
  /** What stood before this revision is about to be forgotten. */
  forgets(space: string, revision: number): void
}
