import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import type {
  AbortOptions,
  Clock,
  Defaulted,
  FencingLease,
  FencingLeases,
  LeaseView,
  Logger,
  NodeId,
  Random,
  Startable,
} from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { createUptimeClock, withClockAndRandom, withTimeout } from '@mycelium/interface/system'
import {
  type AcquireOptions,
  type OpenOptions,
  type ReplicaSnapshots,
  type EmbeddedEngine,
  type SnapshotEngine,
  StorageBusyError,
  StorageClosedError,
  StorageFormatError,
  StorageWritesLostError,
  type VolumeRecord,
  type VolumeSpec,
} from '@mycelium/storage'
import {
  acquireUnchanged,
  attachByNbd,
  blockKeyOf,
  checkLeaseName,
  checkSnapshotId,
  encodeRecord,
  giveUp,
  leaseNameOf,
  nbdAddressOf,
  newRecordOf,
  OwnedVolume,
  readAsHolder,
  recordIn,
  refuseExisting,
  socketNameOf,
} from '@mycelium/storage/engine'
import { CephClient } from './client.ts'
import { CONNECT_SECONDS } from './constants.ts'
import type { CephCluster } from './core/cluster.ts'
import { CephCommandError } from './errors.ts'
import { Fence } from './fence.ts'
import { SOCKETS_FOLDER } from './image-server.ts'
import { ignoreMissing, RbdImage } from './image.ts'
import { ImageOwner } from './owner.ts'
import { readSnapshot } from './snapshot-reader.ts'

/** How long a list of snapshots waits for the cluster. */
const LIST_MS_MAX = 3 * CONNECT_SECONDS * 1_000

export interface CephEngineDeps {
  readonly leases: FencingLeases
  /** The clock of `leases`, against which `validUntil` is checked. Both have the same default. */
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
}

export interface CephEngineInit {
  /** This node's id in `leases`. */
  readonly self: NodeId
  /** The directory for sockets, and for the key while the engine runs. Its mode is 0700. */
  readonly folder: string
  readonly cluster: CephCluster
}

/**
 * An engine that stores each volume as an RBD image. It ignores all arguments about replicas, and
 * `scrub` and `moveTo` reject. It lists snapshots under this node's id.
 */
export interface CephEngine
  extends
    Omit<SnapshotEngine, 'open' | 'attach'>,
    Pick<EmbeddedEngine, 'open' | 'attach'>,
    Startable {}

/**
 * Creates an engine for an existing cluster. `start` does not contact the cluster.
 *
 * @throws {RangeError} a field of `cluster` is malformed
 */
export function createCephEngine(
  deps: Defaulted<CephEngineDeps>,
  init: CephEngineInit,
): CephEngine {
  checkFactory(
    'createCephEngine',
    [deps, { leases: 'object' }],
    [init, { self: 'string', folder: 'string', cluster: 'object' }],
  )
  const { self, folder, cluster } = init
  return new RbdEngine(
    { ...withClockAndRandom(deps, createUptimeClock), self },
    new CephClient(folder, cluster),
  )
}

function cephRecordIn(id: string, view: LeaseView): VolumeRecord {
  const record = recordIn(id, view)
  if (record.clients) return record
  throw new StorageFormatError(`volume ${id} belongs to another engine`)
}

type Deps = CephEngineDeps & { readonly self: NodeId }

export class RbdEngine implements CephEngine {
  readonly client: CephClient
  readonly #deps: Deps
  readonly #stopped = new AbortController()
  /** The ids of the volumes that are open or being opened. */
  readonly #taken = new Set<string>()
  readonly #owners = new Set<ImageOwner>()
  readonly #attachments = new Set<AsyncDisposable>()
  #unlock: (() => Promise<void>) | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  readonly snapshots: ReplicaSnapshots = {
    list: async (id, options) => {
      const { self, clock } = this.#deps
      const { image, signal } = await this.#find(id, options)
      const createError = (why: string): Error => new CephCommandError('rbd', null, why)
      const limit = { clock, ms: LIST_MS_MAX, signal, createError }
      return new Map([[self, await withTimeout(limit, (until) => image.storedSnapshots(until))]])
    },
    open: async (id, snapshot, options) => {
      const { image, record } = await this.#find(id, options)
      const key = options?.key
      blockKeyOf(id, record, key)
      return readSnapshot(
        { ...this.#deps, image, record, key, stopped: this.#stopped.signal },
        snapshot,
      )
    },
    remove: async (id, snapshot, options) => {
      checkSnapshotId(snapshot)
      const { image, signal } = await this.#find(id, options)
      await image.removeSnapshot(snapshot, signal)
    },
  }

  constructor(deps: Deps, client: CephClient) {
    this.#deps = deps
    this.client = client
  }

  async start(options?: AbortOptions): Promise<void> {
    options?.signal?.throwIfAborted()
    this.#stopped.signal.throwIfAborted()
    await (this.#starting ??= this.#start())
  }

  async stop(): Promise<void> {
    await (this.#stopping ??= this.#stop())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async create(
    id: string,
    spec: VolumeSpec,
    _: readonly NodeId[],
    options?: AbortOptions,
  ): Promise<void> {
    const signal = this.#signalOf(options)
    const record = { ...newRecordOf(spec, this.#deps.random), clients: [] }
    const { lease } = await acquireUnchanged(this.#deps.leases, id, refuseExisting, { signal })
    try {
      await new RbdImage(this.client, id, record).create(record.sizeBytes, signal)
      await lease.update(encodeRecord(record), { signal })
    } finally {
      await giveUp(lease)
    }
  }

  /** Deletes the record last, so that an interrupted removal can be repeated. */
  async remove(id: string, options?: AbortOptions): Promise<void> {
    const signal = this.#signalOf(options)
    const { lease, found } = await acquireUnchanged(this.#deps.leases, id, cephRecordIn, {
      signal,
      wait: false,
    })
    try {
      const image = new RbdImage(this.client, id, found)
      await new Fence(image, lease, found).excludeOthers(signal).catch(ignoreMissing)
      await image.remove(signal)
      await lease.update(new Uint8Array(), { signal })
    } finally {
      await giveUp(lease)
    }
  }

  async status(id: string, options?: AbortOptions): Promise<VolumeRecord> {
    return (await this.#find(id, options)).record
  }

  async acquire(id: string, options?: AcquireOptions): Promise<FencingLease> {
    const signal = this.#signalOf(options)
    return (await acquireUnchanged(this.#deps.leases, id, cephRecordIn, { ...options, signal }))
      .lease
  }

  async open(
    id: string,
    { writer }: { readonly writer?: FencingLease },
    options: OpenOptions = {},
  ): Promise<OwnedVolume<ImageOwner>> {
    const signal = this.#signalOf(options)
    const lease = writer ?? (await this.acquire(id, { signal, wait: false }))
    let owner: ImageOwner | undefined
    const close = async (): Promise<void> => {
      await owner?.close()
      if (writer === undefined) await giveUp(lease)
    }
    try {
      const driver = (owner = await this.#own(id, lease, signal))
      const { key, resume, isMaintenance = false } = options
      const { record } = driver
      const source = {
        ...this.#deps,
        image: new RbdImage(this.client, id, record),
        record,
        stopped: driver.signal,
      }
      const volume = new OwnedVolume({
        ...{ id, writer: writer?.epoch, driver, key, close },
        readSnapshot: (snapshot) => readSnapshot(source, snapshot),
      })
      if ((resume ?? record.continuity) !== record.continuity) throw new StorageWritesLostError(id)
      await (isMaintenance ? driver.fenceRecorded(signal) : driver.connect(signal))
      // After a new user, no earlier one may resume with its cached view of the disk.
      if (writer && !isMaintenance && resume === undefined)
        await driver.run({ type: 'end-continuity' }, signal)
      return volume
    } catch (error) {
      await close()
      throw error
    }
  }

  /** Programs talk to qemu-nbd directly, unless this process must encrypt their data. */
  async attach(
    id: string,
    writer: FencingLease,
    options?: OpenOptions,
  ): ReturnType<CephEngine['attach']> {
    const isEncrypted = blockKeyOf(id, await this.status(id, options), options?.key) !== undefined
    const volume = await this.open(id, { writer }, options)
    const close = (): Promise<void> => volume[Symbol.asyncDispose]()
    try {
      if (isEncrypted) return await this.#serveEncrypted(volume)
      const path = join(this.#sockets, socketNameOf(volume))
      await volume.driver.publish(path)
      const address = nbdAddressOf({ path, exportName: '' })
      return {
        ...address,
        volume,
        continuity: volume.continuity,
        close,
        [Symbol.asyncDispose]: close,
      }
    } catch (error) {
      await close()
      throw error
    }
  }

  async #serveEncrypted(volume: OwnedVolume<ImageOwner>): ReturnType<CephEngine['attach']> {
    const attachment = await attachByNbd(volume, { folder: this.#sockets, uid: volume.uid })
    this.#attachments.add(attachment)
    const dispose = async (): Promise<void> => {
      await attachment[Symbol.asyncDispose]()
      this.#attachments.delete(attachment)
    }
    return { ...attachment, close: dispose, [Symbol.asyncDispose]: dispose }
  }

  get #sockets(): string {
    return join(this.client.folder, SOCKETS_FOLDER)
  }

  async #start(): Promise<void> {
    const folder = await openPrivateFolder(this.client.folder)
    this.#unlock = await lockFolder(folder, 'mycelium-ceph')
    if (this.#unlock === undefined) throw new StorageBusyError(`the directory ${folder}`)
    await this.client.checkPrograms()
    await this.client.configure()
    await rm(this.#sockets, { recursive: true, force: true })
    await openPrivateFolder(this.#sockets)
  }

  async #stop(): Promise<void> {
    this.#stopped.abort(new StorageClosedError())
    await this.#starting?.catch(() => {}) // The caller of `start` got the error.
    await Promise.all([...this.#owners].map((owner) => owner.close()))
    await Promise.all([...this.#attachments].map((one) => one[Symbol.asyncDispose]()))
    const unlock = this.#unlock
    if (unlock) await this.client.removeKey().finally(unlock)
  }

  async #own(id: string, lease: FencingLease, signal: AbortSignal): Promise<ImageOwner> {
    const { leases, self } = this.#deps
    checkLeaseName(id, lease)
    // Check before reading the record, because an owner that is closing may still change it.
    if (this.#taken.has(id)) throw new StorageBusyError(`volume ${id}`)
    this.#taken.add(id)
    try {
      const record = cephRecordIn(id, await readAsHolder(leases, { id, lease, self }, signal))
      const image = new RbdImage(this.client, id, record)
      const owner = new ImageOwner(this.#deps, new Fence(image, lease, record))
      this.#owners.add(owner)
      owner.signal.addEventListener('abort', () => {
        this.#owners.delete(owner)
        this.#taken.delete(id)
      })
      return owner
    } catch (error) {
      this.#taken.delete(id)
      throw error
    }
  }

  async #find(id: string, options: AbortOptions | undefined) {
    const signal = this.#signalOf(options)
    const record = cephRecordIn(id, await this.#deps.leases.read(leaseNameOf(id), { signal }))
    return { image: new RbdImage(this.client, id, record), record, signal }
  }

  /** Returns a signal that also aborts when the engine stops. Throws unless the engine runs. */
  #signalOf({ signal }: AbortOptions = {}): AbortSignal {
    if (this.#unlock === undefined) throw new StorageClosedError()
    const both = AbortSignal.any([this.#stopped.signal, ...(signal ? [signal] : [])])
    both.throwIfAborted()
    return both
  }
}
