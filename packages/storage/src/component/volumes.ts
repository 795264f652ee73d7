/** The volume API for other components. */
import type { OptionsOf } from '@mycelium/component'
import type { AbortOptions, FencingLease } from '@mycelium/interface'
import type { ReplicatedVolume } from '../owner/replicated-volume.ts'
import type { OpenOptions, VolumeAttachment } from '../volume-engine.ts'
import type { VOLUME_COMMANDS, VolumeView } from './commands.ts'
import type { FillDisk, Resumption, Snapshots } from './snapshot-types.ts'

export type NewVolume = OptionsOf<(typeof VOLUME_COMMANDS)['volume.create']> & {
  /** The owning resource, such as `VM web`. Commands neither delete nor mount an owned volume. */
  readonly belongsTo?: string
}

/**
 * A change to a volume. Lists replace the previous ones, and `rules` all previous rules. `on` and
 * `rules` affect only new replicas.
 */
export type VolumeChange = Pick<NewVolume, 'copies' | 'on' | 'allow' | 'rules'>

export interface AttachOptions extends Omit<OpenOptions, 'key'> {
  /**
   * The lease TTL: how long after this node fails another can take the volume.
   * @default 10_000
   */
  readonly ttlMs?: number
  /**
   * Whether to wait for a live user on another node and for an in-sync replica.
   * @default false
   */
  readonly wait?: boolean
}

/**
 * An attached volume with its lease. Disposing of it closes the volume and releases the lease. It
 * also closes itself when the lease is lost.
 */
export interface UsedVolume extends VolumeAttachment<ReplicatedVolume> {
  readonly lease: FencingLease
}

/**
 * Manages the network's volumes. Only full nodes can create, change and remove them. Methods reject
 * with `ERR_STORAGE_NOT_FOUND`, `ERR_STORAGE_EXISTS`, `ERR_NODE_CONFLICT` while a volume is in use,
 * and the engine's errors. Rules are taken unchecked, and must give nodes by their ids.
 */
export interface Volumes {
  create(volume: NewVolume, options?: AbortOptions): Promise<VolumeView>
  show(name: string, options?: AbortOptions): Promise<VolumeView>
  change(name: string, change: VolumeChange, options?: AbortOptions): Promise<void>
  remove(name: string, options?: AbortOptions): Promise<void>
  /**
   * Attaches a volume. It waits out the lease of a failed holder and an unfinished rollback, and
   * preempts maintenance.
   */
  attach(name: string, options?: AttachOptions): Promise<UsedVolume>
}

/** What a component gets with `VOLUMES_SERVICE`. */
export interface VolumesOfNode {
  readonly volumes: Volumes
  /** The snapshots of volumes, including those that belong to another resource. */
  readonly volumeSnapshots: Snapshots
  /**
   * Returns the nodes that can open the named volume, or a new one without a name. It is undefined
   * unless that volume is on Ceph.
   */
  readonly cephNodesFor: (name?: string) => readonly string[] | undefined
  /**
   * Creates a volume with the content that `fill` writes. Until then it is `incomplete`, and cannot
   * be attached. If `fill` fails, the volume is removed. If its node dies, the next call with that
   * name replaces the volume, or continues with it if the `resumption` is the same.
   */
  readonly createVolumeFrom: (
    volume: NewVolume,
    fill: FillDisk,
    options?: AbortOptions & { readonly resumption?: Resumption | undefined },
  ) => Promise<VolumeView>
}
