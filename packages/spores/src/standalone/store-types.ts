/** The interfaces of `openStore` and `connectStore`. */
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  FencingLeases,
  KeyValueState,
  Logger,
  MemberChanges,
  NodeId,
  Place,
  Revision,
} from '@mycelium/interface'
import type { FencedCalls, FencedWork } from '../calls/fenced-writes.ts'
import type { LockOptions } from '../calls/lock.ts'
import type { PrimaryStatus } from '../primary/primary-status.ts'
import type { ReadyOptions } from '../client/primary-ready.ts'
import type { KeyCalls } from '../calls/key-types.ts'

/** `signal` cancels the opening, and has no effect on the open store. */
export interface StoreOptions extends AbortOptions {
  /** The store creates it, and uses the names `state`, `member` and `lock` in it. */
  readonly directory: string
  /**
   * The address to listen on, as `HOST:PORT` or `[IPV6]:PORT`. In a store of one member, the port 0
   * picks a free one, which `self` has and the directory keeps.
   */
  readonly listen: string
  /**
   * This member's entry in `members`.
   * @default `listen`
   */
  readonly address?: string
  /**
   * The addresses of 1 to 12 members. All must spell them alike. This member is among them, unless
   * it is to leave the store.
   */
  readonly members: readonly string[]
  /**
   * At least 32 random characters. Whoever knows them can act as any member. `undefined`, as from
   * an unset environment variable, is refused.
   */
  readonly secret: string | undefined
  /**
   * The most that keys and values may take, with 256 extra bytes for each key: 1 MiB to 1 GiB. The
   * member that leads applies its value to the store, once no member runs an older version.
   * @default the store's present quota, which is 64 MiB at first
   */
  readonly quotaBytes?: number
  /**
   * The third voter of a store of two members, which both must open with the same URL. Closing the
   * store does not close it.
   * @default none
   */
  readonly witness?: StoreWitness
  /** @default none */
  readonly logger?: Logger
}

/** What `openWitness` of `@mycelium/places` returns. */
export interface StoreWitness extends Place {
  readonly url: string
}

/** Each call resolves to the newest revision of the state that it has saved or restored. */
export interface BackupCalls {
  /**
   * Writes all that was acknowledged before the call to a file, atomically and with mode 0600.
   * Writes continue meanwhile. Rejects with `ERR_KV_UNAVAILABLE` without a majority, and with
   * `status().error` on a member that has failed.
   */
  backup(path: string, options?: AbortOptions): Promise<Revision>
  /**
   * Replaces the state of the whole store with a backup, even without a majority. Call it on one
   * member. It resolves once all running members have followed, and the others follow when they
   * start. Then no lock is granted for 60 s. Rejects with `ERR_SPORES_BACKUP_DAMAGED`, and with
   * `ERR_SPORES_MIXED_VERSIONS` while a member of an older version is connected.
   */
  restore(path: string, options?: AbortOptions): Promise<Revision>
  /**
   * Like `restore`, from this member's own replica. It is for a store whose majority is lost for
   * good, and loses the writes that only other members had.
   */
  recover(options?: AbortOptions): Promise<Revision>
}

/** `signal` cancels the connecting, and has no effect on the connected client. */
export interface ConnectOptions extends AbortOptions {
  /** The addresses of one or more members, spelled as in their `members`. It learns the others. */
  readonly members: readonly string[]
  /** From `createToken`. `undefined`, as from an unset environment variable, is refused. */
  readonly token: string | undefined
  /** @default none */
  readonly logger?: Logger
}

/** The calls for keys, watches and locks. A member has them too. */
export interface StoreClient extends KeyCalls, Pick<FencedCalls, 'lock'>, AsyncDisposable {
  /** The clock by which leases are valid. */
  readonly clock: Clock
  /** Bytes, transactions, ranges and revisions. */
  readonly state: KeyValueState
  /**
   * Waits without a timeout until the store accepts writes. Rejects with `signal.reason`, or with
   * `ERR_KV_CLOSED` or `ERR_LEASE_CLOSED`.
   */
  ready(options?: AbortOptions): Promise<void>
  /**
   * Elects one process to run `work`, under the lock `name`. If the lock is lost, or `work` fails
   * because the store has no majority, this process campaigns again, and `work` may run again. The
   * call settles as `work` does otherwise, or when `signal` aborts or the store closes.
   */
  lead<T>(
    name: string,
    work: FencedWork<T>,
    options?: Omit<LockOptions, 'wait' | 'waitMs'>,
  ): Promise<T>
  /**
   * Aborts the signals of its locks, releases each lock whose work settles within 3 s, and ends the
   * connections. Other locks expire. It is idempotent.
   */
  close(): Promise<void>
}

/** One member of a replicated key-value store. */
export interface Store extends StoreClient, BackupCalls {
  /** This member's node id, which is its address. It stays the same after a lost directory. */
  readonly self: NodeId
  /** The members of this process's list, sorted. */
  readonly members: readonly NodeId[]
  /** Who stays and who leaves, for libraries that keep replicas on the members. */
  readonly changes: MemberChanges
  readonly leases: FencingLeases
  /** Encrypted channels to the other members. Purposes that begin with `store/` are taken. */
  readonly channels: BulkChannelProvider
  /** Returns the other members that are connected now. */
  peers(): readonly NodeId[]
  /**
   * Waits without a timeout until the next member may be stopped: the store accepts writes and has
   * `voters` voters, this member has caught up, and no change of members is due. `status` says what
   * it waits for. Rejects with `signal.reason`, with the error that has stopped the founding, or
   * with `ERR_KV_CLOSED` or `ERR_LEASE_CLOSED`.
   */
  ready(options?: ReadyOptions): Promise<void>
  status(): PrimaryStatus
  /**
   * Returns a new token for `connectStore`. Any number of processes may share it. It is valid as
   * long as the secret is, and nothing is stored.
   *
   * @throws {MixedVersionsError} `ERR_SPORES_MIXED_VERSIONS` if a connected member is too old
   */
  createToken(): Promise<string>
  /** Releases its locks as a client does, stops this member, and frees its port and directory. */
  close(): Promise<void>
}
