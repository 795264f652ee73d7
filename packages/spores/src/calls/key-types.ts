/** The calls for keys, which are the same on a member, a client and a store in memory. */
import type { AbortOptions, ReadOptions, Revision } from '@mycelium/interface'
import type { PutOptions } from './simple-calls.ts'

export interface TtlOptions extends AbortOptions {
  /**
   * The key is deleted after this time, from 1 ms to ten years. That may happen late, but never
   * early. The call rejects with `ERR_SPORES_MIXED_VERSIONS` while a member runs an older version.
   */
  readonly ttlMs?: number | undefined
}

export interface IncrementOptions extends TtlOptions {
  /**
   * The integer to add, which may be negative.
   * @default 1
   */
  readonly by?: number
}

export interface ListOptions extends AbortOptions {
  /** The page begins after this key. Pass the `next` of the previous page. */
  readonly after?: string | undefined
  /**
   * The most items of the page. It also ends at 1 MiB.
   * @default 1_000, at most 10_000
   */
  readonly limit?: number
  /**
   * Reads the keys as they were at the `revision` of an earlier page, while the history has it.
   * @default the newest
   */
  readonly revision?: Revision | undefined
}

/** A key with its text. */
export interface StoreItem {
  readonly key: string
  readonly value: string
  /** Present only if the value is not UTF-8. `value` then has U+FFFD for the invalid bytes. */
  readonly bytes?: Uint8Array
}

/** The state of a key: its text, or `undefined` once it is deleted. */
export interface StoreChange {
  readonly key: string
  readonly value: string | undefined
  /** Present only if the value is not UTF-8. `value` then has U+FFFD for the invalid bytes. */
  readonly bytes?: Uint8Array
}

/** A key with its parsed value. */
export interface JsonItem<T> {
  readonly key: string
  readonly value: T
}

/** The state of a key: its parsed value, or `undefined` if it is deleted or cannot be parsed. */
export interface JsonChange<T> extends JsonItem<T | undefined> {
  /** Present only if the key exists, but its value cannot be parsed. */
  readonly error?: Error
}

export interface ListPage<Item> {
  /** The items in the order of their keys' UTF-8 bytes. */
  readonly items: readonly Item[]
  /** The `after` of the next page. It is undefined on the last page. */
  readonly next: string | undefined
  readonly revision: Revision
}

/** The calls that depend on the type of the values. */
export interface ValueCalls<Written, Read, Item, Change> {
  /** Writes a value. Without `ttlMs`, it removes the TTL that the key had. */
  put(key: string, value: Written, options?: PutOptions & TtlOptions): Promise<Revision>
  /**
   * Reads a value; `state.get` returns bytes and revisions.
   * @throws {TypeError} if the value cannot be decoded
   */
  get(key: string, options?: ReadOptions): Promise<Read | undefined>
  /**
   * Writes `value` like `put` if the key holds exactly the bytes of `expected`, and returns whether
   * it did. `undefined` stands for a missing key, so it creates or deletes one.
   */
  compareAndSwap(
    key: string,
    expected: Written | undefined,
    value: Written | undefined,
    options?: TtlOptions,
  ): Promise<boolean>
  /** Reads a page of the keys that have a prefix, without the store's own. */
  list(prefix: string, options?: ListOptions): Promise<ListPage<Item>>
  /**
   * Yields the keys that have a prefix, and then every change to them, at the reader's pace. It
   * throws `ERR_KV_COMPACTED` if the reader falls behind by more than the history.
   */
  watch(prefix: string, options?: AbortOptions): AsyncIterable<Change>
}

/** The calls for values of one type, which are stored as JSON. */
export type JsonCalls<T> = ValueCalls<T, T, JsonItem<T>, JsonChange<T>>

/** The calls for keys. Their values are text, or bytes. */
export interface KeyCalls extends ValueCalls<string | Uint8Array, string, StoreItem, StoreChange> {
  /** Deletes a key, and resolves to whether it existed. */
  delete(key: string, options?: AbortOptions): Promise<boolean>
  /**
   * Deletes the keys that have a prefix, except the store's own. Up to about 20,000 keys go in one
   * revision. More are deleted in pages, so a call that rejects may have deleted some.
   */
  deletePrefix(prefix: string, options?: AbortOptions): Promise<void>
  /**
   * Adds to a key's decimal integer exactly once, and returns the sum. A missing key counts as 0.
   * `ttlMs` applies only if the call creates the key, which otherwise keeps its TTL.
   *
   * @throws {CounterError} `ERR_SPORES_COUNTER` if the value or the sum is no safe integer
   * @throws {MixedVersionsError} `ERR_SPORES_MIXED_VERSIONS`
   */
  increment(key: string, options?: IncrementOptions): Promise<number>
  /**
   * Returns the calls for JSON values of the type `T`.
   * @param parse - checks each value that is read, and throws if it is no `T`
   */
  json<T = unknown>(parse?: (value: unknown) => T): JsonCalls<T>
}
