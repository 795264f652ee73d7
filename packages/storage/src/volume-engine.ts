/** The interface of an engine that replicates volumes across machines. */
import type {
  AbortOptions,
  BlockVolume,
  BlockVolumeProvider,
  FencingLease,
  NodeId,
} from '@mycelium/interface'
import type { VolumeRecord, VolumeSpec } from './core/record.ts'

export interface AcquireOptions extends AbortOptions {
  /**
   * The lease TTL: how long after its holder fails another can take the volume.
   * @default 10_000
   */
  readonly ttlMs?: number
  /**
   * Whether to wait for a held lease, or else reject with `ERR_LEASE_HELD`.
   * @default true
   */
  readonly wait?: boolean
}

export interface OpenOptions extends AbortOptions {
  /**
   * The `continuity` under which a user that outlived the last owner, such as a running QEMU,
   * wrote. The call rejects with `ERR_STORAGE_WRITES_LOST` if an acknowledged write may be lost, or
   * if another user had the volume since.
   */
  readonly resume?: number
  /**
   * True if the caller changes no data and caches none, as in a scrub. The last user can still
   * resume afterwards, unless the opening itself finds that writes may be lost.
   */
  readonly isMaintenance?: boolean
  /**
   * Nodes that appear to be down. Once another in-sync replica responds, they are not waited for.
   */
  readonly away?: readonly NodeId[]
  /**
   * The key from the volume's spec; any other rejects with `ERR_STORAGE_KEY`. Without its key, an
   * encrypted volume opens only for maintenance: `attach`, reads and writes reject the same way.
   */
  readonly key?: Uint8Array
}

/** The bytes of data that were written to replicas, including those that brought one up to date. */
export interface VolumeWrites {
  /** The bytes that were written to the replica on this node. */
  readonly localBytes: number
  /** The sum of those for the other replicas. */
  readonly remoteBytes: number
}

/** A volume served as a disk to other local programs. Disposing does not release the lease. */
export interface VolumeAttachment<
  Volume extends BlockVolume = BlockVolume,
> extends AsyncDisposable {
  /** The URI for `qemu-img`, `fio` and similar tools. */
  readonly uri: string
  /** The options for QEMU's `-blockdev`, which also needs a `node-name`. */
  readonly blockdev: Readonly<Record<string, unknown>>
  /** See {@link OpenOptions.resume}. */
  readonly continuity: number
  /** The volume that is served. It closes with the attachment. */
  readonly volume: Volume
  /** Counters that grow while it is attached. They are absent if the engine does not count. */
  readonly writes?: VolumeWrites
}

/**
 * Manages volumes that any node can open, one node at a time. An id has 1 to 64 letters, digits,
 * `_` and `-` (else `RangeError`), and an unknown id gives `ERR_STORAGE_NOT_FOUND`. Lease errors
 * pass through. An open volume waits instead of failing wherever that can help, even on a full
 * disk.
 */
export interface VolumeEngine extends BlockVolumeProvider {
  /**
   * Creates a volume of zeroes with a replica on each node. Rejects with `ERR_STORAGE_EXISTS` or
   * `ERR_STORAGE_COPY`.
   */
  create(id: string, spec: VolumeSpec, on: readonly NodeId[], options?: AbortOptions): Promise<void>
  /** Removes a volume and its data. Rejects with `ERR_LEASE_HELD` while its lease is held. */
  remove(id: string, options?: AbortOptions): Promise<void>
  /** Returns the record that the volume's last owner wrote. */
  status(id: string, options?: AbortOptions): Promise<VolumeRecord>
  /**
   * Acquires the volume's write lease. Its record belongs to the engine, so never update the lease
   * or acquire it by other means.
   */
  acquire(id: string, options?: AcquireOptions): Promise<FencingLease>
  /**
   * Opens a volume, and resolves once older writers are fenced. Without `writer` it is read-only,
   * and holds the lease itself while open.
   */
  open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: OpenOptions,
  ): Promise<BlockVolume>
  /** Opens a volume and serves it to other programs. */
  attach(id: string, writer: FencingLease, options?: OpenOptions): Promise<VolumeAttachment>
}
