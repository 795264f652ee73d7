/** The interfaces of `openStorage`. */
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  FencingLeases,
  KeyValueState,
  Logger,
  MemberChanges,
  NodeId,
} from '@mycelium/interface'
import type { LanesInit } from '../data-path.ts'
import type { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import type { StorageVolume } from './held-volume.ts'

/** What storage needs of its members. The result of `openStore` in `@mycelium/spores` has it. */
export interface StorageCluster {
  readonly self: NodeId
  /** All members, including `self`. Each of them must call `openStorage`. */
  readonly members: readonly NodeId[]
  readonly leases: FencingLeases
  /** The clock of `leases`. */
  readonly clock: Clock
  readonly channels: BulkChannelProvider
  /** Resolves when `leases` can be used. */
  ready(options?: AbortOptions): Promise<void>
  /** The keys of the store that grants `leases`. `list` and `ready` find the volumes in them. */
  readonly state?: Pick<KeyValueState, 'range'>
  /** With this and `state`, the cluster's `ready` and its removal of members wait for replicas. */
  readonly changes?: MemberChanges
  /** Returns the other members that are connected now. New replicas prefer them. */
  peers?(): readonly NodeId[]
}

export interface StorageOptions extends AbortOptions {
  /** Replicas and sockets are kept in its subdirectory `volumes`, so it may be the store's. */
  readonly directory: string
  readonly cluster: StorageCluster
  /**
   * How long writes wait for a replica that does not respond, from 100 to 600,000.
   * @default 5_000
   */
  readonly slowMs?: number
  /** Where other members' native threads reach this one. Without it, their NBD is slower. */
  readonly lanes?: LanesInit
  readonly logger?: Logger
}

/** The parameters of a volume that is missing. An existing volume keeps its own. */
export interface NewVolume {
  /** The size, a multiple of 4,096. Only written data uses space. */
  readonly sizeBytes: number
  /**
   * The number of members that store the volume, from 1 to 5.
   * @default 3, or all members if there are fewer
   */
  readonly replicas?: number
  /**
   * Writes wait while fewer replicas than this are in sync.
   * @default 2 for three or more replicas, and otherwise 1
   */
  readonly replicasMin?: number
}

export interface StorageOpenOptions extends AbortOptions {
  /** Creates the volume if it is missing. Otherwise that gives `ERR_STORAGE_NOT_FOUND`. */
  readonly create?: NewVolume
  /**
   * Whether to serve the volume on a Unix socket, at its `uri`.
   * @default false
   */
  readonly nbd?: boolean
  /** 64 random bytes that encrypt the volume. Give the same ones at its creation and ever after. */
  readonly key?: Uint8Array
  /**
   * How long after this member fails another can open the volume, from 100 to 60,000.
   * @default 10_000
   */
  readonly ttlMs?: number
  /**
   * Whether to wait while another member has the volume, or else reject with `ERR_LEASE_HELD`.
   * @default true
   */
  readonly wait?: boolean
}

/** One member's part of the storage. It stores replicas for all members until it is closed. */
export interface Storage extends AsyncDisposable {
  /** The engine below, for `status`, `remove` and `snapshots`. */
  readonly engine: EmbeddedEngine
  /**
   * Opens a volume for writing. It waits for a majority of the members, for the volume's last
   * holder to close it or fail, and for a replica that is in sync. Rejects with `ERR_STORAGE_BUSY`
   * if the volume is open here, and with `ERR_STORAGE_COPY` if fewer than `replicasMin` members
   * have created a replica of a new volume within a minute.
   */
  open(
    id: string,
    options: StorageOpenOptions & { readonly nbd: true },
  ): Promise<StorageVolume & { readonly uri: string }>
  open(id: string, options?: StorageOpenOptions): Promise<StorageVolume>
  /** Returns the ids of all volumes, sorted. */
  list(options?: AbortOptions): Promise<string[]>
  /**
   * Resolves when the cluster is ready, this member's replicas are in sync and no leaving member
   * has one, so that any other member may stop. Meanwhile it opens the volumes that need this and
   * that nobody has open.
   */
  ready(options?: AbortOptions): Promise<void>
  /** Closes the open volumes, and stops serving replicas. It leaves the cluster open. */
  close(): Promise<void>
}
