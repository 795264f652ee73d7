/** Replicated volumes on the members of a store, opened with one call. */
import { join } from 'node:path'
import { makePrivate } from '@mycelium/disk'
import { type AbortOptions, checkRange, CodedError, type Logger } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkOptions,
  type Shape,
  warnOnce,
} from '@mycelium/interface/arguments'
import { pause, unlessAborted } from '@mycelium/interface/system'
import { CHANNEL_PROVIDER_METHODS, LANES_INIT, LEASE_PROVIDER_METHODS } from '../argument-shapes.ts'
import { blockKeyOf } from '../cipher.ts'
import { RETRY_MS, TTL_MS } from '../constants.ts'
import { createEmbeddedEngine, type EmbeddedEngine, Engine } from '../embedded/embedded-engine.ts'
import { StorageBusyError, StorageClosedError } from '../errors.ts'
import { HeldVolume, type StorageVolume } from './held-volume.ts'
import { createIfMissing, type NewVolumePlan, planNewVolume } from './new-volume.ts'
import { warnOfStalls } from '../stall-warning.ts'
import type {
  Storage,
  StorageCluster,
  StorageOpenOptions,
  StorageOptions,
} from './storage-types.ts'
import { giveUp, leaseIdsOf, leaseNameOf } from '../leases/volume-leases.ts'
import { VolumeRepairs } from './volume-repairs.ts'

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

/** The errors that an election or a lost majority causes. Opening starts over after them. */
const PASSING: ReadonlySet<string> = new Set([
  'ERR_KV_UNAVAILABLE',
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
  checkFields('cluster', cluster, {
    members: 'strings',
    channels: CHANNEL_PROVIDER_METHODS,
    leases: LEASE_PROVIDER_METHODS,
  })
  if (lanes) checkOptions('lanes', lanes, LANES_INIT)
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
  return new MemberStorage(cluster, engine, logger)
}

class MemberStorage implements Storage {
  readonly engine: EmbeddedEngine
  readonly #cluster: StorageCluster
  readonly #closed = new AbortController()
  readonly #opening = new Map<string, Promise<unknown>>()
  readonly #volumes = new Map<string, HeldVolume>()
  readonly #logger: Logger | undefined
  readonly #repairs: VolumeRepairs
  readonly #changesHold: Disposable | undefined
  /** Ends the warnings of stalls. It is set while a volume is served over NBD. */
  #endWarnings: (() => void) | undefined
  #closing: Promise<void> | undefined

  constructor(cluster: StorageCluster, engine: EmbeddedEngine, logger: Logger | undefined) {
    this.#cluster = cluster
    this.engine = engine
    this.#logger = logger
    this.#repairs = new VolumeRepairs({
      cluster,
      engine,
      signal: this.#closed.signal,
      volumeOf: (id) => this.#volumes.get(id),
      isOpening: (id) => this.#opening.has(id),
    })
    this.#changesHold = cluster.state && cluster.changes?.hold(() => this.#repairs.check())
  }

  async list(options?: AbortOptions): Promise<string[]> {
    checkOptions('storage.list', options, ABORT_OPTIONS)
    const signal = this.#signalOf(options)
    return await this.#patiently(signal, async () => {
      const ids: string[] = []
      for (const id of await leaseIdsOf(this.#cluster, signal)) {
        const { record } = await this.#cluster.leases.read(leaseNameOf(id), { signal })
        if (record.length > 0) ids.push(id)
      }
      return ids
    })
  }

  async ready(options?: AbortOptions): Promise<void> {
    checkOptions('storage.ready', options, ABORT_OPTIONS)
    const signal = this.#signalOf(options)
    // The records of the volumes are in the store, which the next stop must not lose either.
    await this.#patiently(signal, () => this.#cluster.ready({ signal }))
    const check = (): Promise<unknown> => unlessAborted(this.#repairs.check(), signal)
    while ((await this.#patiently(signal, check)) !== undefined) {
      await pause(RETRY_MS, signal, this.#cluster.clock)
    }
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
    const plan = options?.create && planNewVolume(this.#cluster, options.create, options.key)
    const signal = this.#signalOf(options)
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
    this.#changesHold?.[Symbol.dispose]()
    await Promise.allSettled([...this.#opening.values(), this.#repairs.idle()])
    const closing = [...this.#volumes.values()].map((volume) => volume.close())
    await Promise.allSettled(closing)
    await this.engine.stop()
    await Promise.all(closing)
  }

  /** Runs `work` once the leases can be used, and again after an election or a lost majority. */
  async #patiently<Result>(signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const cluster = this.#cluster
    for (; ; await pause(RETRY_MS, signal, cluster.clock)) {
      try {
        // The cluster's `ready` would also wait for this storage.
        await (cluster.changes?.available({ signal }) ?? cluster.ready({ signal }))
        return await work()
      } catch (error) {
        signal.throwIfAborted()
        if (!(error instanceof CodedError && PASSING.has(error.code))) throw error
      }
    }
  }

  #signalOf(options: AbortOptions | undefined): AbortSignal {
    const signal = AbortSignal.any([this.#closed.signal].concat(options?.signal ?? []))
    signal.throwIfAborted()
    return signal
  }

  async #openPatiently(
    id: string,
    plan: NewVolumePlan | undefined,
    options: StorageOpenOptions & Required<AbortOptions>,
  ): Promise<HeldVolume> {
    const { signal } = options
    await this.#volumes.get(id)?.close()
    await this.#repairs.interrupt(id)
    const opened = new AbortController()
    try {
      void this.#repairs.interruptOthers(id, opened)
      return await this.#patiently(signal, async () => {
        if (plan) await createIfMissing(Engine.internalsOf(this.engine), { ...plan, id }, signal)
        return await this.#hold(id, options)
      })
    } finally {
      opened.abort()
    }
  }

  async #hold(
    id: string,
    { create, key, nbd, ttlMs, wait, signal }: StorageOpenOptions & Required<AbortOptions>,
  ): Promise<HeldVolume> {
    const { engine } = this
    const record = await engine.status(id, { signal })
    // A member with a wrong key learns of it now, and not when it has to take over.
    blockKeyOf(id, record, key ?? undefined)
    if (create && create.sizeBytes > record.sizeBytes) {
      const text = `volume ${id} has ${record.sizeBytes} bytes, which create does not change`
      warnOnce('MYCELIUM_MISUSE', `${text}: call volume.resize(${create.sizeBytes})`)
    }
    const lease = await engine.acquire(id, { ttlMs: ttlMs ?? TTL_MS, wait: wait ?? true, signal })
    try {
      const options = { signal, ...(key && { key }) }
      const attachment = nbd ? await engine.attach(id, lease, options) : undefined
      const volume = attachment?.volume ?? (await engine.open(id, { writer: lease }, options))
      const { clock } = this.#cluster
      if (nbd) this.#endWarnings ??= warnOfStalls(this.#logger)
      const onClosed = (): void => this.#forget(id)
      const held = new HeldVolume({ engine, clock, lease, volume, attachment, onClosed })
      this.#volumes.set(id, held)
      return held
    } catch (error) {
      await giveUp(lease)
      throw error
    }
  }

  #forget(id: string): void {
    this.#volumes.delete(id)
    if ([...this.#volumes.values()].some(({ uri }) => uri !== undefined)) return
    this.#endWarnings?.()
    this.#endWarnings = undefined
  }
}
