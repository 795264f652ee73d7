/** The contract of whatever keeps volumes on several machines. */
import type {
  AbortOptions,
  BlockVolume,
  BlockVolumeProvider,
  FencingLease,
  NodeId,
} from '@mycelium/interface'
import type { VolumeRecord, VolumeSpec } from './core/record.ts'

export interface AcquireOptions extends AbortOptions {
  /** So long after its holder died, the volume can be had by another. @default 10_000 */
  readonly ttlMs?: number
  /** False: reject `ERR_LEASE_HELD` instead. @default true */
  readonly wait?: boolean
}

export interface OpenOptions extends AbortOptions {
  /**
   * For a user that outlived the last owner, such as a running QEMU: the `continuity` under which
   * it wrote. Rejects `ERR_STORAGE_WRITES_LOST` if an answered write may be gone, or another user
   * was there since.
   */
  readonly resume?: number
  /** Nodes that seem dead. Once another copy in sync answers, theirs are not waited for. */
  readonly away?: readonly NodeId[]
  /**
   * That of its spec; any other rejects `ERR_STORAGE_KEY`. So do `attach`, reads and writes of an
   * encrypted volume without it: it opens only to be looked after.
   */
  readonly key?: Uint8Array
}

/** A volume as a disk of other programs on this machine. Disposing does not release the lease. */
export interface VolumeAttachment<
  Volume extends BlockVolume = BlockVolume,
> extends AsyncDisposable {
  /** For `qemu-img`, `fio` and their like. */
  readonly uri: string
  /** For `-blockdev` of QEMU, which wants a `node-name` besides. */
  readonly blockdev: Readonly<Record<string, unknown>>
  /** See {@link OpenOptions.resume}. */
  readonly continuity: number
  /** What is served; it is closed with the attachment. */
  readonly volume: Volume
}

/**
 * Volumes that every node can open, one at a time. An id has 1 to 64 letters, digits, `_` and `-`
 * (else `RangeError`); one that no volume has is `ERR_STORAGE_NOT_FOUND`. Errors of leases pass.
 * Where waiting can help, an open volume waits instead of failing, also for room.
 */
export interface VolumeEngine extends BlockVolumeProvider {
  /** All zeroes, with a copy on each node. Rejects `ERR_STORAGE_EXISTS`, `ERR_STORAGE_COPY`. */
  create(id: string, spec: VolumeSpec, on: readonly NodeId[], options?: AbortOptions): Promise<void>
  /** With its data. Rejects `ERR_LEASE_HELD` while somebody holds it. */
  remove(id: string, options?: AbortOptions): Promise<void>
  /** As its last owner saw it. */
  status(id: string, options?: AbortOptions): Promise<VolumeRecord>
  /** The right to write. Its record is the engine's: never update it, nor get it elsewhere. */
  acquire(id: string, options?: AcquireOptions): Promise<FencingLease>
  /** Resolves when older writers are fenced. A reader holds the lease itself while it is open. */
  open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: OpenOptions,
  ): Promise<BlockVolume>
  /** Opens it for other programs. */
  attach(id: string, writer: FencingLease, options?: OpenOptions): Promise<VolumeAttachment>
}
