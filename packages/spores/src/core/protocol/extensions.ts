/**
 * The extensions of a store: TTLs of single keys, counters and a chosen quota. Only `openStore`
 * enables them, so a daemon writes none of these entries. Types and limits only.
 */
import type { Transaction } from '@mycelium/interface'

/** The longest TTL of a key, in ms: ten years. */
export const KEY_TTL_MS_MAX: number = 3_650 * 86_400_000

/** The bounds of the quota of a store. */
export const QUOTA_BYTES_MIN: number = 2 ** 20
export const QUOTA_BYTES_MAX: number = 2 ** 30

/**
 * A client's operation that needs the extensions. `atMs` is the store's time, which the leader
 * fills in. That time only advances while there is a leader, so it is never ahead of real time.
 */
export type StoreOperation =
  /** A transaction whose puts get a TTL. */
  | {
      readonly type: 'timed-transact'
      readonly transaction: Transaction
      readonly ttlMs: number
      readonly atMs: number
    }
  /** Adds to a decimal integer. A missing key counts as 0, and only then `ttlMs` applies. */
  | {
      readonly type: 'increment'
      readonly key: string
      readonly by: number
      readonly ttlMs?: number
      readonly atMs: number
    }

/** The leader's own entries for the extensions. */
export type StoreCommand =
  /** From here on, older versions cannot replicate the state. */
  | { readonly type: 'open-extensions' }
  | { readonly type: 'set-quota'; readonly quotaBytes: number }
  /** Advances the store's time, and deletes as many expired keys as fit into one revision. */
  | { readonly type: 'expire'; readonly atMs: number }

/** The replicated values of enabled extensions, besides the expiry time of each key. */
export interface Extensions {
  /** The latest time that an entry has carried. */
  readonly timeMs: number
  /** Undefined until a leader sets a quota. */
  readonly quotaBytes: number | undefined
}

export function isStoreOperation(operation: {
  readonly type: string
}): operation is StoreOperation {
  return operation.type === 'timed-transact' || operation.type === 'increment'
}
