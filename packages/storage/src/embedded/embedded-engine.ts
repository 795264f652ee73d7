import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import {
  type AbortOptions,
  type Closable,
  type Defaulted,
  type FencingLease,
  type NodeId,
  type Startable,
  type TypedEvents,
  VolumeClosedError,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkReleasedOptions,
  checkType,
  warnOnce,
} from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { createUptimeClock, withClockAndRandom, withTimeout } from '@mycelium/interface/system'
import { openSnapshotVolume } from '@mycelium/volume'
import { ACQUIRE_OPTIONS, LEASE_METHODS, OPEN_OPTIONS, VOLUME_SPEC } from '../argument-shapes.ts'
import { ChannelPath, type ChannelPathDeps } from './channel-path.ts'
import { blockKeyOf } from '../cipher.ts'
import type { VolumeRecord, VolumeSpec } from '../core/record.ts'
import { createVolume, type OperationDeps, removeVolume } from '../leases/create-and-remove.ts'
import { askOnce, copyName, type DataPathChoice } from '../data-path.ts'
import {
  type Config,
  type EmbeddedEngineDeps,
  type EmbeddedEngineInit,
  resolveConfig,
} from './engine-config.ts'
import {
  StorageBusyError,
  StorageClosedError,
  StorageNoNativeError,
  StorageWritesLostError,
} from '../errors.ts'
import { NativeFastPath } from '../owner/fast-path.ts'
import { loadAddon } from '../native/addon.ts'
import { NativeThread } from '../native/thread.ts'
import { attachByNbd } from '../nbd/nbd-attachment.ts'
import { type EmbeddedEngineEvents, OwnerDriver } from '../owner/owner-driver.ts'
import { OwnedVolume, type ReplicatedVolume } from '../owner/replicated-volume.ts'
import { Reserve } from '../replica/reserve.ts'
import { EngineSnapshots } from '../snapshots/engine-snapshots.ts'
import type { ReplicaSnapshots, SnapshotDisk } from '../snapshots/types.ts'
import type {
  AcquireOptions,
  OpenOptions,
  VolumeAttachment,
  VolumeEngine,
} from '../volume-engine.ts'
import {
  acquireUnchanged,
  checkLeaseName,
  embeddedRecordIn,
  giveUp,
  leaseNameOf,
  readAsHolder,
  recordIn,
} from '../leases/volume-leases.ts'

/** An engine whose volumes have snapshots. A node needs this of each of its engines. */
export interface SnapshotEngine extends VolumeEngine {
  readonly snapshots: ReplicaSnapshots
  open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: OpenOptions,
  ): Promise<ReplicatedVolume>
  attach(
    id: string,
    writer: FencingLease,
    options?: OpenOptions,
  ): Promise<VolumeAttachment<ReplicatedVolume>>
}

/**
 * A volume engine that stores replicas for all nodes between `start` and `stop`. Stopping ends open
 * volumes at once.
 */
export interface EmbeddedEngine
  extends SnapshotEngine, Startable, TypedEvents<EmbeddedEngineEvents> {
  readonly dataPath: DataPathChoice
  /** The number of NBD requests that the native thread has served without JavaScript. */
  readonly nativeRequests: number
  readonly snapshots: ReplicaSnapshots<SnapshotDisk & Closable>
  open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: OpenOptions,
  ): Promise<ReplicatedVolume & Closable>
  attach(
    id: string,
    writer: FencingLease,
    options?: OpenOptions,
  ): Promise<VolumeAttachment<ReplicatedVolume> & Closable>
  /**
   * Lets an owner refill this node's replica of a volume. It closes files that were deleted while
   * they were open, and erases a replica that lacks some of its files. An intact replica is left
   * alone. Call it only while another replica is in sync: open files may hold the last data.
   */
  discardBrokenCopy(id: string, options?: AbortOptions): Promise<void>
}

/**
 * Creates an engine that needs no external storage: each node keeps full replicas in a directory.
 *
 * @throws {RangeError} a value of `init` is out of range
 */
export function createEmbeddedEngine(
  deps: Defaulted<EmbeddedEngineDeps>,
  init: EmbeddedEngineInit,
): EmbeddedEngine {
  const config = resolveConfig(deps, init)
  const clock = deps.clock ?? createUptimeClock()
  return new Engine(withClockAndRandom({ ...deps, clock }), config)
}

/** The timeout for creating, erasing and closing. `slowMs` applies instead if it is longer. */
const OPERATION_TIMEOUT_MS = 15_000

export class Engine extends TypedTarget<EmbeddedEngineEvents> implements EmbeddedEngine {
  readonly dataPath: DataPathChoice
  readonly snapshots: EngineSnapshots
  readonly #thread: NativeThread | undefined
  readonly #deps: EmbeddedEngineDeps
  readonly #init: Config
  readonly #reserve: Reserve
  readonly #stopped = new AbortController()
  /** The ids of the volumes that are open or being opened. */
  readonly #taken = new Set<string>()
  readonly #drivers = new Set<OwnerDriver>()
  readonly #opened = new Set<AsyncDisposable>()
  readonly #calls = new Set<Promise<unknown>>()
  #running: { readonly path: ChannelPath; readonly unlock: () => Promise<void> } | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  constructor(deps: EmbeddedEngineDeps, init: Config) {
    super()
    this.#deps = deps
    this.#init = init
    this.#reserve = new Reserve(resolve(init.folder), init.reserveBytes ?? 0)
    const ownBlocks = deps.openBlocks === undefined ? undefined : 'blocks come from openBlocks'
    const chosen = init.dataPath === 'typescript' ? 'it was asked for' : (ownBlocks ?? loadAddon())
    const isNative = typeof chosen !== 'string'
    this.dataPath = isNative ? { kind: 'native' } : { kind: 'typescript', reason: chosen }
    this.#thread = isNative ? new NativeThread(chosen) : undefined
    this.snapshots = new EngineSnapshots({
      ...init,
      clock: deps.clock,
      opened: this.#opened,
      connect: (...given) => this.#path.connect(...given),
      withRecord: (id, options, work) =>
        this.#call(options, async (signal) => work(await this.status(id, { signal }), signal)),
    })
  }

  get nativeRequests(): number {
    return this.#thread?.answered ?? 0
  }

  async start(options?: AbortOptions): Promise<void> {
    checkReleasedOptions('engine.start', options, ABORT_OPTIONS)
    options?.signal?.throwIfAborted()
    this.#stopped.signal.throwIfAborted()
    await (this.#starting ??= this.#start())
  }

  async #start(): Promise<void> {
    const { reason } = this.dataPath
    if (this.#init.dataPath === 'native' && reason) throw new StorageNoNativeError(reason)
    const folder = await openPrivateFolder(this.#init.folder)
    const unlock = await this.#reserve.use(() => lockFolder(folder, 'mycelium-storage'))
    if (unlock === undefined) throw new StorageBusyError(`the directory ${folder}`)
    try {
      const idOf = (name: string): string => name.slice(0, name.indexOf('.'))
      const deps: ChannelPathDeps = {
        ...this.#deps,
        openBlocks: this.#deps.openBlocks ?? openSnapshotVolume,
        onMissing: (name, disk) => void this.emit('missing', { id: idOf(name), disk }),
        onSnapshot: (name, snapshot, change) =>
          void this.emit('snapshot', { id: idOf(name), snapshot, change }),
        thread: this.#thread,
        reserve: this.#reserve,
      }
      const path = new ChannelPath(deps, { ...this.#init, folder: join(folder, 'copies') })
      this.#running = { path, unlock }
    } catch (error) {
      await unlock()
      throw error
    }
  }

  async stop(): Promise<void> {
    await (this.#stopping ??= this.#stop())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #stop(): Promise<void> {
    this.#stopped.abort(new StorageClosedError())
    await Promise.allSettled([this.#starting ?? Promise.resolve(), ...this.#calls])
    for (const driver of this.#drivers) driver.end(new VolumeClosedError(driver.id))
    await Promise.all([...this.#opened].map((one) => one[Symbol.asyncDispose]()))
    await this.#running?.path[Symbol.asyncDispose]()
    this.#thread?.stop()
    await this.#running?.unlock()
  }

  async create(
    id: string,
    spec: VolumeSpec,
    on: readonly NodeId[],
    options?: AbortOptions,
  ): Promise<void> {
    checkReleasedOptions('a volume', spec, VOLUME_SPEC)
    checkType('nodes', on, 'strings')
    checkReleasedOptions('engine.create', options, ABORT_OPTIONS)
    return await this.#call(options, (signal) =>
      createVolume(this.#operationDeps, { id, spec, on }, signal),
    )
  }

  async remove(id: string, options?: AbortOptions): Promise<void> {
    checkReleasedOptions('engine.remove', options, ABORT_OPTIONS)
    return await this.#call(options, (signal) => removeVolume(this.#operationDeps, id, signal))
  }

  async status(id: string, options?: AbortOptions): Promise<VolumeRecord> {
    checkReleasedOptions('engine.status', options, ABORT_OPTIONS)
    return await this.#call(options, async (signal) =>
      recordIn(id, await this.#deps.leases.read(leaseNameOf(id), { signal })),
    )
  }

  async discardBrokenCopy(id: string, options?: AbortOptions): Promise<void> {
    checkReleasedOptions('engine.discardBrokenCopy', options, ABORT_OPTIONS)
    return await this.#call(options, async (signal) =>
      this.#path.discardBroken(copyName(id, await this.status(id, { signal })), signal),
    )
  }

  async acquire(id: string, options?: AcquireOptions): Promise<FencingLease> {
    checkReleasedOptions('engine.acquire', options, ACQUIRE_OPTIONS)
    return await this.#call(options, async (signal) => {
      const { lease } = await acquireUnchanged(this.#deps.leases, id, recordIn, {
        ...options,
        signal,
      })
      return lease
    })
  }

  async open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: OpenOptions,
  ): Promise<OwnedVolume<OwnerDriver>> {
    checkType('init', init, 'object')
    if ('epoch' in init)
      warnOnce('MYCELIUM_MISUSE', 'init must be { writer }, got the lease itself')
    else checkReleasedOptions('init of engine.open', init, { writer: 'object?' })
    const { writer } = init
    if (writer !== undefined) checkType('writer', writer, LEASE_METHODS)
    checkReleasedOptions('engine.open', options, OPEN_OPTIONS)
    return await this.#call(options, async (signal) => {
      const lease = writer ?? (await this.acquire(id, { signal, wait: false }))
      const driver = await this.#own(id, lease, signal, {
        ...options,
        isWriter: writer !== undefined && options?.isMaintenance !== true,
      }).catch(async (error: unknown) => {
        if (writer === undefined) await giveUp(lease)
        throw error
      })
      const close = async (): Promise<void> => {
        await this.#withDeadline(this.#stopped.signal, (until) =>
          driver.run({ type: 'close' }, until),
        ).catch((error: unknown) =>
          this.#deps.logger?.log('warn', 'storage:unflushed', { id, error: String(error) }),
        )
        driver.end(new VolumeClosedError(id))
        if (writer === undefined) await giveUp(lease)
        this.#opened.delete(volume)
      }
      const volume = new OwnedVolume({
        id,
        writer: writer?.epoch,
        driver,
        close,
        key: options?.key,
        readSnapshot: (...given) => this.snapshots.read(driver, ...given),
        scrubSnapshots: (given) => this.snapshots.scrub(driver, given),
      })
      this.#opened.add(volume)
      return volume
    })
  }

  async attach(
    id: string,
    writer: FencingLease,
    options?: OpenOptions,
  ): Promise<VolumeAttachment<ReplicatedVolume> & Closable> {
    checkType('writer', writer, LEASE_METHODS)
    checkReleasedOptions('engine.attach', options, OPEN_OPTIONS)
    return await this.#call(options, async (signal) => {
      blockKeyOf(id, await this.status(id, { signal }), options?.key)
      const volume = await this.open(id, { writer }, options)
      const place = { folder: resolve(this.#init.folder, 'nbd'), uid: volume.uid }
      const fastPath = this.#fastPathOf(volume, writer)
      const attachment = await this.#reserve
        .use(() => attachByNbd(volume, place, fastPath))
        .catch(async (error: unknown) => {
          fastPath?.close()
          await volume[Symbol.asyncDispose]()
          throw error
        })
      this.#opened.add(attachment)
      const dispose = async (): Promise<void> => {
        await attachment[Symbol.asyncDispose]()
        this.#opened.delete(attachment)
      }
      const { writes } = volume.driver
      return { ...attachment, writes, close: dispose, [Symbol.asyncDispose]: dispose }
    })
  }

  /**
   * Creates a volume's fast path, unless the thread cannot start for lack of memory or descriptors.
   */
  #fastPathOf(volume: OwnedVolume<OwnerDriver>, lease: FencingLease): NativeFastPath | undefined {
    if (this.#thread === undefined) return undefined
    try {
      const deps = { ...this.#deps, thread: this.#thread, driver: volume.driver, lease }
      return new NativeFastPath(deps, { ...this.#init, blockKey: volume.requireBlockKey() })
    } catch (error) {
      this.#deps.logger?.log('warn', 'storage:thread', { id: volume.id, error: String(error) })
      return undefined
    }
  }

  async #own(
    id: string,
    lease: FencingLease,
    signal: AbortSignal,
    { resume, key, away = [], isWriter }: OpenOptions & { isWriter: boolean },
  ): Promise<OwnerDriver> {
    checkLeaseName(id, lease)
    for (const driver of this.#drivers) driver.endIfFenced()
    // Check before reading the record, because an owner that is closing may still change it.
    if (this.#taken.has(id)) throw new StorageBusyError(`volume ${id}`)
    this.#taken.add(id)
    let driver: OwnerDriver | undefined
    const onEnded = (): void => {
      this.#taken.delete(id)
      if (driver) this.#drivers.delete(driver)
    }
    try {
      const view = await readAsHolder(
        this.#deps.leases,
        { id, lease, self: this.#init.self },
        signal,
      )
      const found = embeddedRecordIn(id, view)
      if (key !== undefined) blockKeyOf(id, found, key)
      // After a new user, no earlier one may resume with its cached view of the disk.
      const continuity = found.continuity + (isWriter && resume === undefined ? 1 : 0)
      driver = new OwnerDriver(
        // Events are deferred, because a listener must not reenter the core while its effects run.
        {
          ...this.#deps,
          path: this.#path,
          lease,
          onEnded,
          emit: (type, detail) => queueMicrotask(() => this.emit(type, detail)),
        },
        { ...this.#init, id, away, record: { ...found, continuity } },
      )
      this.#drivers.add(driver)
      await driver.run({ type: 'open' }, signal)
      if (resume !== undefined && resume !== driver.record.continuity)
        throw new StorageWritesLostError(id)
      return driver
    } catch (error) {
      if (driver) driver.end(error)
      else onEnded()
      throw error
    }
  }

  /** Returns the parts of an engine that only this package uses. */
  static internalsOf(engine: EmbeddedEngine): OperationDeps & Pick<ChannelPath, 'inspect'> {
    assert(engine instanceof Engine)
    return { ...engine.#operationDeps, inspect: (name) => engine.#path.inspect(name) }
  }

  get #operationDeps(): OperationDeps {
    return {
      ...this.#deps,
      ask: (node, name, request, signal = this.#stopped.signal) =>
        this.#withDeadline(signal, (until) =>
          askOnce((listener) => this.#path.connect(node, name, listener), request, until),
        ),
    }
  }

  async #withDeadline<Result>(
    signal: AbortSignal,
    work: (until: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { clock } = this.#deps
    const ms = Math.max(OPERATION_TIMEOUT_MS, this.#init.slowMs)
    return await withTimeout({ clock, ms, signal }, work)
  }

  get #path(): ChannelPath {
    if (this.#running === undefined) throw new StorageClosedError()
    return this.#running.path
  }

  /** Runs `work` as a call that `stop` aborts and waits for. */
  async #call<Result>(
    options: AbortOptions | undefined,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (this.#running === undefined) throw new StorageClosedError()
    const signal = AbortSignal.any([
      this.#stopped.signal,
      ...(options?.signal ? [options.signal] : []),
    ])
    signal.throwIfAborted()
    const call = work(signal)
    this.#calls.add(call)
    return await call.finally(() => this.#calls.delete(call))
  }
}
