/** The public interface of a memory that replicates itself and changes roles under a lease. */
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  FencingLeases,
  MemberChanges,
  NodeId,
  TypedEvents,
} from '@mycelium/interface'

/** What a member needs of its cluster. The result of `openStore` of `@mycelium/spores` has it. */
export interface MemoryCluster {
  /** This member's id in `leases` and `channels`. No two running processes may share it. */
  readonly self: NodeId
  readonly leases: FencingLeases
  /** The clock of `leases`. */
  readonly clock: Clock
  /** Started channels to the other members, for messages of at least 1 MiB. */
  readonly channels: BulkChannelProvider
  /** With this, the cluster's `ready` and its removal of members wait for the memory. */
  readonly changes?: MemberChanges
  /** Resolves when the cluster lets another member stop. A memory's `ready` awaits it. */
  ready?(options?: AbortOptions): Promise<void>
}

/** The options of `replicate`. All but `address` should be the same on every member. */
export interface ReplicateOptions {
  readonly cluster: MemoryCluster
  /** The memory's name in the cluster: 1 to 64 letters, digits, `.`, `_` or `-`. */
  readonly name: string
  /** The size, a positive multiple of the machine's page size. It is fixed for a name. */
  readonly bytes: number
  /**
   * How many standbys must hold an update before it resolves, 0 to 16. The memory survives the loss
   * of that many members at once. With fewer standbys, calls wait.
   * @default 1
   */
  readonly standbysMin?: number
  /**
   * The TTL of the primary's lease, 100 to 60,000 ms. A shorter one replaces a silent primary
   * sooner; a longer one tolerates longer pauses of the primary and of the store.
   * @default 5_000
   */
  readonly ttlMs?: number
  /**
   * What happens once every process that held the memory has been replaced by a new one. `fail`
   * closes the memory with `ERR_RAM_LOST`, and `reset` starts again with zeros.
   * @default 'fail'
   */
  readonly whenLost?: 'fail' | 'reset'
  /**
   * Where this member's program takes requests, such as a URL: any text of at most 256 bytes. While
   * this member is the primary, it is the `primaryAddress` of all members.
   * @default none
   */
  readonly address?: string
}

/** The constructor of a typed array, or `DataView`. */
export type ViewType<View> = new (buffer: ArrayBuffer, byteOffset: number, length: number) => View

/** The access to the memory during one `update` or `read`. */
export interface Draft {
  /**
   * Returns a copy of `length` elements, starting at `byteOffset`. An update writes its copies back
   * when its function returns. Later changes to them have no effect, nor have those of a `read`.
   *
   * In an update, a view shows what was written to earlier ones. One that overlaps an earlier view
   * without lying inside it replaces that view, which must not be used any more.
   *
   * @throws {RangeError} if the range is misaligned or outside the memory, or if 64 views of this
   * update have already replaced others
   * @throws {RamClosedError} after the function has returned
   */
  view<View extends ArrayBufferView>(type: ViewType<View>, byteOffset: number, length: number): View
}

/** A `standby` holds every acknowledged update and may take over. A `joining` member does not. */
export type MemoryRole = 'joining' | 'standby' | 'primary' | 'closed'

export interface ReplicatedMemoryEvents {
  /** The role has changed. `reason` is the error that has closed the memory, if any. */
  role: { readonly role: MemoryRole; readonly reason?: Error }
  /** The lease, a channel or a standby has failed. The memory tries again by itself. */
  retrying: { readonly reason: Error }
  /** The memory was lost, and has started again with zeros. See `whenLost`. */
  reset: { readonly resets: number }
}

/** One member's part of a replicated memory. */
export interface ReplicatedMemory extends AsyncDisposable, TypedEvents<ReplicatedMemoryEvents> {
  readonly bytes: number
  readonly role: MemoryRole
  /** The member that was the primary when this one last looked, if any. */
  readonly primary: NodeId | undefined
  /** The `address` of that member, if it has given one. */
  readonly primaryAddress: string | undefined
  /** How often the memory has started again with zeros. It is known once `ready` has resolved. */
  readonly resets: number
  /**
   * Resolves when the cluster is ready and this member holds every acknowledged update, so that any
   * other member may stop. Rejects with `ERR_RAM_CLOSED`, or with the error that has closed the
   * memory.
   */
  ready(options?: AbortOptions): Promise<void>
  /**
   * Resolves when this member is the primary. Members compete for that role whether or not they
   * call this. Rejects with `ERR_RAM_CLOSED`, or with the error that has closed the memory.
   */
  becomePrimary(options?: AbortOptions): Promise<void>
  /**
   * Runs the synchronous function `change`, and resolves to its result when the standbys hold the
   * change. Calls run one at a time, in call order. If `change` throws, nothing changes, and the
   * call rejects with that error once the standbys hold all that `change` has seen.
   *
   * After `ERR_RAM_OUTCOME_UNKNOWN` or an abort, the change has happened entirely or not at all.
   * After any other rejection, such as `ERR_RAM_NOT_PRIMARY`, it has not happened.
   */
  update<Result>(change: (draft: Draft) => Result, options?: AbortOptions): Promise<Result>
  /**
   * Works like {@link ReplicatedMemory.update}, but changes nothing. `look` sees every earlier
   * update, and the call resolves when the standbys hold all that it has seen.
   */
  read<Result>(look: (draft: Draft) => Result, options?: AbortOptions): Promise<Result>
  /**
   * Frees this member's image. A primary releases its lease, so that a standby takes over at once.
   * If it is the only holder, it first waits for a member that is catching up.
   * It is idempotent. Call it before the cluster is closed.
   */
  close(): Promise<void>
}
