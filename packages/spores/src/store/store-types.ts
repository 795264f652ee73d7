/** The interfaces of `openStore`. */
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  FencingLeases,
  KeyValueState,
  Logger,
  NodeId,
} from '@mycelium/interface'
import type { FencedCalls, FencedWork } from '../fenced-writes.ts'
import type { LockOptions } from '../lock.ts'
import type { PrimaryStatus } from '../primary-status.ts'
import type { ReadyOptions } from '../primary-types.ts'

/** `signal` cancels the opening, and has no effect on the open store. */
export interface StoreOptions extends AbortOptions {
  /** The store creates it, and uses the names `state`, `member` and `lock` in it. */
  readonly directory: string
  /** The address to listen on, as `HOST:PORT` or `[IPV6]:PORT`. */
  readonly listen: string
  /**
   * This member's entry in `members`.
   * @default `listen`
   */
  readonly address?: string
  /** The addresses of 1 to 12 members, including this one. All must spell them alike. */
  readonly members: readonly string[]
  /**
   * At least 32 random characters. Whoever knows them can act as any member. `undefined`, as from
   * an unset environment variable, is refused.
   */
  readonly secret: string | undefined
  /** @default none */
  readonly logger?: Logger
}

/** The state of a key: its text, or `undefined` once it is deleted. */
export interface StoreChange {
  readonly key: string
  readonly value: string | undefined
}

/** One member of a replicated key-value store. */
export interface Store extends FencedCalls, AsyncDisposable {
  /** This member's node id, which is its address. It stays the same after a lost directory. */
  readonly self: NodeId
  /** All listed members, sorted. */
  readonly members: readonly NodeId[]
  /** The clock by which leases are valid. */
  readonly clock: Clock
  /** Bytes, transactions, ranges and revisions. */
  readonly state: KeyValueState
  readonly leases: FencingLeases
  /** Encrypted channels to the other members. Purposes that begin with `store/` are taken. */
  readonly channels: BulkChannelProvider
  /** Returns the other members that are connected now. */
  peers(): readonly NodeId[]
  /**
   * Waits without a timeout until the store accepts writes, and has `voters` voters. Rejects with
   * `signal.reason`, with the error that has stopped the founding, or with
   * `ERR_KV_CLOSED` or `ERR_LEASE_CLOSED`.
   */
  ready(options?: ReadyOptions): Promise<void>
  status(): PrimaryStatus
  /**
   * Yields the keys that have a prefix, and then every change to them. It throws as `state.watch`
   * does, and a `TypeError` for a value that is not UTF-8.
   */
  watch(prefix: string, options?: AbortOptions): AsyncIterable<StoreChange>
  /**
   * Elects one member to run `work`, under the lock `name`. If the lock is lost, or `work` fails
   * because the store has no majority, this member campaigns again, and `work` may run again. The
   * call settles as `work` does otherwise, or when `signal` aborts or the store closes.
   */
  lead<T>(name: string, work: FencedWork<T>, options?: Omit<LockOptions, 'wait'>): Promise<T>
  /** Stops this member, and frees its port and directory. Its locks expire. It is idempotent. */
  close(): Promise<void>
}
