import type { AbortOptions, Revision } from './base.ts'

/** A key and its value at one revision. */
export interface KeyValue {
  /**
   * A well-formed string of 1 to 1,024 UTF-8 bytes (`KEY_BYTES_MAX`). An empty key or a lone
   * surrogate causes a `RangeError`, and a longer key `ERR_KV_TOO_LARGE`. Keys are compared
   * bytewise and never normalised.
   */
  readonly key: string
  /**
   * The value: 0 to 1,048,576 bytes (`VALUE_BYTES_MAX`). Do not modify it, since it may be shared.
   */
  readonly value: Uint8Array
  /** The revision at which the key was last created. */
  readonly createRevision: Revision
  /** The revision of the latest put. */
  readonly modRevision: Revision
}
/**
 * A single key, all keys that start with `prefix` (`''` matches all), or the keys in [start, end).
 * Keys are ordered by UTF-8 bytes, which is code point order and differs from `<` on strings.
 * `start` and `end` need not be valid keys: they may be empty or have up to 1,025 bytes
 * (`RANGE_BOUND_BYTES_MAX`). The range is empty unless `end` is after `start`.
 * {@link keyRangeAfter} returns the range of the next page.
 */
export type KeyRange =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly start: string; readonly end: string }
/**
 * A condition on a key: its latest put has this revision, or it exists with exactly this value. A
 * negative revision causes a `RangeError`.
 */
export type Compare =
  | { readonly key: string; readonly modRevision: Revision } // 0n means that the key does not exist
  | { readonly key: string; readonly value: Uint8Array }
/**
 * A put or a delete. With `leaseId`, the key is deleted when that TTL lease ends. Each put replaces
 * the key's lease, so a put without `leaseId` detaches it.
 */
export type Mutation =
  | {
      readonly type: 'put'
      readonly key: string
      readonly value: Uint8Array
      readonly leaseId?: bigint
    }
  | { readonly type: 'delete'; readonly range: KeyRange }
/**
 * An atomic, conditional update. It has at most 128 compares (`TRANSACTION_COMPARES_MAX`), 128
 * mutations per branch (`TRANSACTION_MUTATIONS_MAX`) and 1,572,864 bytes in total
 * (`TRANSACTION_BYTES_MAX`: the keys, range bounds and values, including those of the branch that
 * does not run). Its values are copied before the call returns.
 */
export interface Transaction {
  /** The conditions, evaluated before any mutation. All must hold; an empty list succeeds. */
  readonly compare: readonly Compare[]
  /**
   * The mutations to apply in order if the conditions hold. The last one for a key wins, and a key
   * that is deleted and then put is a new key. Putting the current value counts as a change.
   */
  readonly success: readonly Mutation[]
  /**
   * The mutations to apply instead if a condition fails.
   * @default []
   */
  readonly failure?: readonly Mutation[]
}
export interface TransactionResult {
  /** True if the `success` branch ran. */
  readonly succeeded: boolean
  /**
   * The revision right after the transaction. It is the previous one plus one if anything changed.
   * Otherwise it is unchanged, as after deleting nothing, or putting and deleting a new key.
   */
  readonly revision: Revision
}
export interface ReadOptions extends AbortOptions {
  /**
   * A `linearizable` read sees every transaction that was acknowledged to any client before the
   * call. A `stale` read may lag, but is never older than what this KeyValueState has already
   * returned from a read, a transaction or a watch.
   * @default 'linearizable'
   */
  readonly consistency?: 'linearizable' | 'stale'
  /**
   * Reads the state at this revision. 0n is the state before the first, and a negative one causes a
   * `RangeError`. Rejects with `ERR_KV_COMPACTED` or `ERR_KV_FUTURE_REVISION`.
   */
  readonly revision?: Revision
  /**
   * The page size for `range`. An invalid one causes a `RangeError`.
   * @default 1_000, at most 10_000
   */
  readonly limit?: number
}
/** One page of a range, in key order and at a single revision. */
export interface RangePage {
  /**
   * The first items of the range: as many as `limit` allows and as fit into 1,048,576 bytes of keys
   * and values (`RANGE_BYTES_MAX`). The first item is included whatever its size.
   */
  readonly items: readonly KeyValue[]
  /** True if the range has more items after these. */
  readonly more: boolean
  /** The revision that was read. Pass it as `revision` to read the next page. */
  readonly revision: Revision
}
export interface KeyChange {
  readonly key: string
  /** The key after the revision. It is absent if the key was deleted. */
  readonly current?: KeyValue
}
/** All changes of one revision within a watched range, or a progress notification. */
export interface WatchBatch {
  /** All changes up to this revision have been delivered. A watch from the next one has no gap. */
  readonly revision: Revision
  /** The changes in key order, one per key. It is empty in a progress notification. */
  readonly changes: readonly KeyChange[]
}
export interface WatchOptions extends AbortOptions {
  /**
   * The first revision to deliver, at least 1n (else `RangeError`). A future revision is waited
   * for. If absent, the first batch is a progress notification with the revision after which the
   * watch starts. That revision was the newest at some time since the first `next`.
   */
  readonly from?: Revision
}
/**
 * A small, linearizable key-value store. Each transaction that changes something increments the
 * revision. Revisions never decrease or repeat, even after a restart. Compacted revisions can be
 * neither read nor watched from, and each implementation documents which it keeps.
 *
 * Errors: `ERR_KV_UNAVAILABLE` (definitely not executed); `ERR_KV_OUTCOME_UNKNOWN` (possibly
 * executed, after the implementation's own exactly-once retries gave up); `ERR_KV_COMPACTED` (with
 * `compactRevision`, the oldest one kept); `ERR_KV_FUTURE_REVISION`; `ERR_KV_TOO_LARGE`;
 * `ERR_KV_DENIED`; `ERR_KV_LEASE_NOT_FOUND`; `ERR_KV_FULL`; `ERR_KV_CLOSED`. A rejected call has
 * changed nothing, unless it rejects with `ERR_KV_OUTCOME_UNKNOWN` or was aborted after it began.
 * Arguments are checked first, regardless of the connection.
 *
 * Without a connection, a call waits or rejects. It rejects with `ERR_KV_OUTCOME_UNKNOWN` if it is
 * a write that may have been sent before the loss was noticed, and otherwise with
 * `ERR_KV_UNAVAILABLE`.
 */
export interface KeyValueState {
  get(key: string, options?: ReadOptions): Promise<KeyValue | undefined>
  /** Reads a page from a snapshot, so a transaction's writes are visible entirely or not at all. */
  range(range: KeyRange, options?: ReadOptions): Promise<RangePage>
  /**
   * Executes a transaction atomically, and resolves when it is durable on a majority. It runs at
   * most once, however often the implementation retries. After an abort, the outcome is unknown.
   *
   * - `ERR_KV_TOO_LARGE`: it exceeds a limit of {@link Transaction}, or (as `transaction`) the
   *   implementation's limit on what one revision changes, including deleted keys, or on what is
   *   attached to one lease.
   * - `ERR_KV_LEASE_NOT_FOUND`: a put in the executed branch names a lease that does not exist.
   * - `ERR_KV_FULL`: it would grow the state and leave it above its quota. Deletes still succeed.
   */
  transact(transaction: Transaction, options?: AbortOptions): Promise<TransactionResult>
  /**
   * Yields every change since `from`, in order and without gaps: one batch per revision that
   * changed the range. Progress notifications may come at any time, but never below `from - 1n`. An
   * unread one is replaced by the next batch.
   *
   * The watch throws `signal.reason` on abort. It ends normally when the reader leaves its loop, or
   * after the buffered batches when this state is closed. Reconnects are invisible. History,
   * including changes missed while disconnected, is delivered at the reader's pace. Live changes
   * are buffered up to 1,024 batches (`WATCH_UNREAD_MAX`, or fewer if the implementation also
   * limits bytes). Beyond that the watch throws `ERR_KV_WATCH_SLOW`, and a new one can continue
   * from its `resumeRevision`. It throws `ERR_KV_COMPACTED` if the next revision it needs is
   * compacted.
   */
  watch(range: KeyRange, options?: WatchOptions): AsyncIterable<WatchBatch>
  /**
   * Grants a TTL lease for keys. It is not suitable for fencing: use {@link FencingLeases}. Its id
   * is above 0n and never reused.
   *
   * `ttlMs` must be an integer from 1,000 to 86,400,000 (`KV_TTL_MS_MIN`, `KV_TTL_MS_MAX`), else
   * `RangeError`. The grantor measures it on its own clock from when it processed the grant or the
   * latest keep-alive, and starts over after a restart or leader change. So a lease may end late,
   * but never early. When it ends, all its keys are deleted in one revision; without keys, no
   * revision is created. Rejects with `ERR_KV_FULL` if the state has its maximum number of leases.
   */
  grant(ttlMs: number, options?: AbortOptions): Promise<{ readonly leaseId: bigint }>
  /** Renews a lease. Rejects with `ERR_KV_LEASE_NOT_FOUND` if it does not exist or has ended. */
  keepAlive(leaseId: bigint, options?: AbortOptions): Promise<void>
  /** Ends a lease and deletes its keys. It does nothing if the lease does not exist. */
  revoke(leaseId: bigint, options?: AbortOptions): Promise<void>
}
