/** Replicated volumes on the members of a store, opened with one call. */
import { join } from 'node:path'
import { makePrivate } from '@mycelium/disk'
import {
  type AbortOptions,
  type BulkChannelProvider,
  checkRange,
  type Clock,
  CodedError,
  type FencingLeases,
  type Logger,
  type NodeId,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkFields, checkOptions, type Shape } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { CHANNELS, LANES, LEASES } from './argument-shapes.ts'
import { blockKeyOf } from './cipher.ts'
import { COPIES_MAX, RETRY_MS, TTL_MS } from './constants.ts'
import { COPIES_DEFAULT } from './core/placement.ts'
import { checkSize, type VolumeSpec } from './core/record.ts'
import type { LanesInit } from './data-path.ts'
import { createEmbeddedEngine, type EmbeddedEngine } from './embedded-engine.ts'
import {
  StorageBusyError,
  StorageClosedError,
  StorageCopyError,
  StorageExistsError,
  StoragePlacementError,
} from './errors.ts'
import { HeldVolume, type StorageVolume } from './held-volume.ts'
import { giveUp, leaseNameOf } from './volume-leases.ts'

/** What storage needs of its members. The result of `openStore` in `@mycelium/spores` has it. */
export interface StorageCluster {
  readonly self: NodeId
  /** All members, including `self`. Each of them must call {@link openStorage}. */
  readonly members: readonly NodeId[]
  readonly leases: FencingLeases
  /** The clock of `leases`. */
  readonly clock: Clock
  readonly channels: BulkChannelProvider
  /** Resolves when `leases` can be used. */
  ready(options?: AbortOptions): Promise<void>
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
   * if the volume is open here, and with `ERR_STORAGE_COPY` if too few members have created a
   * replica of a new volume within a minute.
   */
  open(
    id: string,
    options: StorageOpenOptions & { readonly nbd: true },
  ): Promise<StorageVolume & { readonly uri: string }>
  open(id: string, options?: StorageOpenOptions): Promise<StorageVolume>
  /** Closes the open volumes, and stops serving replicas. It leaves the cluster open. */
  close(): Promise<void>
}

const OPTIONS: Shape<StorageOptions> = {
  ...ABORT_OPTIONS,
  directory: 'string',
  cluster: ['ready'],
  slowMs: 'number?',
  lanes: 'object?',
  logger: 'object?',
}
const OPEN_OPTIONS: Shape<StorageOpenOptions> = {
  ...ABORT_OPTIONS,
  create: 'object?',
  nbd: 'boolean?',
  key: 'bytes?',
  ttlMs: 'number?',
  wait: 'boolean?',
}
const NEW_VOLUME: Shape<NewVolume> = {
  sizeBytes: 'number',
  replicas: 'number?',
  replicasMin: 'number?',
}

/** How long a new volume waits for its replicas, whose members may still be starting. */
const CREATE_MS = 60_000
/** The errors that an election or a lost majority causes. Opening starts over after them. */
const PASSING: ReadonlySet<string> = new Set([
  'ERR_LEASE_UNAVAILABLE',
  'ERR_LEASE_OUTCOME_UNKNOWN',
  'ERR_LEASE_LOST',
  'ERR_VOLUME_FENCED',
])

/**
 * Starts storing replicas on this member. Every member makes the same call at every start, also
 * after it has lost its directory. Rejects with `ERR_STORAGE_BUSY` if the directory is in use.
 */
export async function openStorage(options: StorageOptions): Promise<Storage> {
  checkOptions('openStorage', options, OPTIONS)
  const { directory, cluster, slowMs, lanes, logger, signal } = options
  checkFields('cluster', cluster, { members: 'strings', channels: CHANNELS, leases: LEASES })
  if (lanes) checkOptions('lanes', lanes, LANES)
  const { self, channels, leases, clock } = cluster
  const folder = join(directory, 'volumes')
  const engine = createEmbeddedEngine(
    { channels, leases, clock, ...(logger && { logger }) },
    {
      self,
      folder,
      ...(typeof slowMs === 'number' && { slowMs }),
      ...(lanes && { lanes }),
    },
  )
  await makePrivate(folder)
  await engine.start(signal && { signal })
  return new MemberStorage(cluster, engine)
}

/** A new volume, and the members that may store it. The first `replicas` of them are asked. */
interface Plan {
  readonly spec: VolumeSpec
  readonly replicas: number
  readonly members: readonly NodeId[]
}

class MemberStorage implements Storage {
  readonly engine: EmbeddedEngine
  readonly #cluster: StorageCluster
  readonly #closed = new AbortController()
  readonly #opening = new Map<string, Promise<unknown>>()
  readonly #volumes = new Map<string, HeldVolume>()
  #closing: Promise<void> | undefined

  constructor(cluster: StorageCluster, engine: EmbeddedEngine) {
    this.#cluster = cluster
    this.engine = engine
  }

  open(
    id: string,
    options: StorageOpenOptions & { readonly nbd: true },
  ): Promise<StorageVolume & { readonly uri: string }>
  open(id: string, options?: StorageOpenOptions): Promise<StorageVolume>
  async open(id: string, options?: StorageOpenOptions): Promise<StorageVolume> {
    leaseNameOf(id)
    checkOptions('storage.open', options, OPEN_OPTIONS)
    checkRange('ttlMs', options?.ttlMs ?? TTL_MS, [100, 60_000])
    const plan = options?.create && this.#planOf(options.create, options.key)
    const signal = AbortSignal.any([this.#closed.signal, options?.signal ?? this.#closed.signal])
    signal.throwIfAborted()
    if (this.#opening.has(id) || this.#volumes.get(id)?.lost.aborted === false) {
      throw new StorageBusyError(`volume ${id}`)
    }
    const opening = this.#openPatiently(id, plan, { ...options, signal })
    this.#opening.set(id, opening)
    return await opening.finally(() => this.#opening.delete(id))
  }

  async close(): Promise<void> {
    await (this.#closing ??= this.#close())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #close(): Promise<void> {
    this.#closed.abort(new StorageClosedError())
    await Promise.allSettled(this.#opening.values())
    const closing = [...this.#volumes.values()].map((volume) => volume.close())
    await Promise.allSettled(closing)
    await this.engine.stop()
    await Promise.all(closing)
  }

  #planOf(create: NewVolume, key: Uint8Array | undefined): Plan {
    checkOptions('create', create, NEW_VOLUME)
    const { self, members } = this.#cluster
    const replicas = create.replicas ?? Math.min(COPIES_DEFAULT, members.length)
    const copiesMin = create.replicasMin ?? (replicas >= 3 ? 2 : 1)
    checkSize(create.sizeBytes)
    checkRange('replicas', replicas, [1, COPIES_MAX])
    checkRange('replicasMin', copiesMin, [1, replicas])
    if (replicas > members.length) {
      throw new StoragePlacementError(
        `it needs ${replicas} members, and there are ${members.length}`,
      )
    }
    const own = members.indexOf(self)
    return {
      spec: { sizeBytes: create.sizeBytes, copiesMin, ...(key && { key }) },
      replicas,
      members: [...members.slice(own), ...members.slice(0, own)],
    }
  }

  async #openPatiently(
    id: string,
    plan: Plan | undefined,
    options: StorageOpenOptions & Required<AbortOptions>,
  ): Promise<HeldVolume> {
    const { signal } = options
    await this.#volumes.get(id)?.close()
    for (;;) {
      try {
        await this.#cluster.ready({ signal })
        if (plan) await this.#createIfMissing(id, plan, signal)
        return await this.#hold(id, options)
      } catch (error) {
        signal.throwIfAborted()
        if (!(error instanceof CodedError && PASSING.has(error.code))) throw error
      }
      await pause(RETRY_MS, signal, this.#cluster.clock)
    }
  }

  async #createIfMissing(id: string, plan: Plan, signal: AbortSignal): Promise<void> {
    const { clock } = this.#cluster
    const deadline = clock.now() + CREATE_MS
    for (let { members } = plan; ; await pause(RETRY_MS, signal, clock)) {
      try {
        return await this.engine.create(id, plan.spec, members.slice(0, plan.replicas), { signal })
      } catch (error) {
        if (error instanceof StorageExistsError) return
        if (!(error instanceof StorageCopyError) || clock.now() > deadline) throw error
        const isLast = (member: NodeId): number => Number(member === error.node)
        members = members.toSorted((one, other) => isLast(one) - isLast(other))
      }
    }
  }

  async #hold(
    id: string,
    { key, nbd, ttlMs, wait, signal }: StorageOpenOptions & Required<AbortOptions>,
  ): Promise<HeldVolume> {
    const { engine } = this
    // A member with a wrong key learns of it now, and not when it has to take over.
    blockKeyOf(id, await engine.status(id, { signal }), key ?? undefined)
    const lease = await engine.acquire(id, { ttlMs: ttlMs ?? TTL_MS, wait: wait ?? true, signal })
    try {
      const options = { signal, ...(key && { key }) }
      const attachment = nbd ? await engine.attach(id, lease, options) : undefined
      const volume = attachment?.volume ?? (await engine.open(id, { writer: lease }, options))
      const { clock } = this.#cluster
      const onClosed = (): void => void this.#volumes.delete(id)
      const held = new HeldVolume({ engine, clock, lease, volume, attachment, onClosed })
      this.#volumes.set(id, held)
      return held
    } catch (error) {
      await giveUp(lease)
      throw error
    }
  }
}
