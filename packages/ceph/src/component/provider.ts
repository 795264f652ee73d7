import { NotReadyError, type Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { advise, advisedOf, errorOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { unlessAborted } from '@mycelium/interface/system'
import { StorageClosedError, StorageNoEngineError } from '@mycelium/storage'
import {
  CEPH_KEY,
  CEPH_UNCHECKED,
  type CephProvider,
  type StorageCondition,
} from '@mycelium/storage/component'
import { RbdEngine } from '../ceph-engine.ts'
import { CephClient } from '../client.ts'
import { describeHealth } from '../core/health.ts'
import { type CephView, condition } from './commands.ts'
import { ClusterMonitor } from './monitor.ts'
import { USER_KEY } from './secret.ts'
import { clusterOf, type ClusterRecord, type ClusterStore, type Context } from './store.ts'

/** The service of the nodes that have the key and the programs. It tells what they find. */
const SERVICE = 'mycelium-ceph'

interface Running {
  readonly engine: RbdEngine
  readonly monitor: ClusterMonitor
}

/** Runs this node's engine as the record says, and tells the volumes about the cluster. */
export class NodeProvider implements CephProvider, AsyncDisposable {
  readonly #context: Context
  readonly #store: ClusterStore
  readonly #stopped: AbortSignal
  readonly #changes = new Serial()
  #running: Running | undefined
  record: ClusterRecord | undefined
  /** Why the engine does not run. */
  failure: Error | undefined

  constructor(context: Context, store: ClusterStore, stopped: AbortSignal) {
    this.#context = context
    this.#store = store
    this.#stopped = stopped
  }

  get monitor(): ClusterMonitor | undefined {
    return this.#running?.monitor
  }

  /** True if this node has the key, or is due to get it. */
  get isHolder(): boolean {
    const { record } = this
    return (
      record !== undefined &&
      USER_KEY.dueHoldersOf(this.#context, record).includes(this.#context.membership.node)
    )
  }

  get offers(): Offer[] {
    const found = this.monitor?.condition
    if (found === undefined) return []
    const { state, message, remedy = [] } = found
    return [{ service: SERVICE, details: { condition: [state, message, remedy].flat() } }]
  }

  get nodes(): NodeId[] {
    return this.#findings.filter(({ state }) => state !== 'unavailable').map(({ node }) => node)
  }

  get view(): CephView | undefined {
    if (this.record === undefined) return undefined
    const { monitors, pool, user, allow, fsid } = this.record
    const report = this.monitor?.report
    return {
      ...{ monitors, pool, user, allow, fsid, nodes: this.#findings },
      ...this.conditionOf(),
      ...(report && { health: describeHealth(report), freeBytes: report.freeBytes }),
    }
  }

  async engine(signal: AbortSignal): Promise<RbdEngine> {
    if (!this.#running) await unlessAborted(this.follow(), signal)
    if (!this.#running) throw this.failure ?? new StorageClosedError()
    return this.#running.engine
  }

  conditionOf(id?: string): StorageCondition {
    if (id !== undefined && this.monitor?.isMissing(id)) {
      const fix = 'see rbd trash list, or delete the volume and restore it from a backup'
      return { state: 'unavailable', ...advise('its image is missing in Ceph', fix) }
    }
    // A node that cannot check the cluster reports what another one finds.
    const found = this.monitor?.condition ?? (this.record && this.#findings[0])
    if (found) return { state: found.state, ...advisedOf(found) }
    if (this.failure !== undefined) return { state: 'unavailable', ...advisedOf(this.failure) }
    return CEPH_UNCHECKED
  }

  async check(id: string | undefined, signal: AbortSignal): Promise<void> {
    if (!this.#running && this.failure === undefined) await unlessAborted(this.follow(), signal)
    const { monitor } = this
    if (monitor === undefined) return
    if (monitor.condition === undefined) await unlessAborted(monitor.check(), signal)
    if (id !== undefined) await unlessAborted(monitor.findImage(id), signal)
  }

  /** Reads the record, and starts, configures or stops the engine. Open volumes keep running. */
  follow(): Promise<void> {
    return this.#changes.run(async () => {
      const before = this.record
      const record = (await this.#store.read(CEPH_KEY, { signal: this.#stopped }))?.value
      this.record = record
      if (!this.isHolder || record?.fsid !== before?.fsid || record?.pool !== before?.pool)
        await this.#stopEngine()
      try {
        await this.#apply(record)
        this.failure = undefined
      } catch (error) {
        this.failure = errorOf(error)
      }
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#changes.run(() => this.#stopEngine())
  }

  /** What each node finds, this one first. */
  get #findings(): (StorageCondition & { readonly node: NodeId })[] {
    const { directory, membership } = this.#context
    const own = this.monitor?.condition
    const others = directory.offersOf(SERVICE).flatMap(({ node, isReached, details }) => {
      const [state, message, remedy] = details?.['condition'] ?? []
      const { data } = condition.safeParse({ state, message, ...(remedy && { remedy }) })
      return data && isReached && node !== membership.node ? { node, ...data } : []
    })
    return own ? [{ node: membership.node, ...own }, ...others] : others
  }

  async #apply(record: ClusterRecord | undefined): Promise<void> {
    const context = this.#context
    const self = context.membership.node
    if (record === undefined) throw new StorageNoEngineError()
    if (!this.isHolder) {
      const allow = [...record.allow, self].join()
      throw new NotReadyError('this node may not use Ceph', {
        fix: `on a full node, mycelium ceph add --monitors HOSTS --pool POOL --allow ${allow}`,
      })
    }
    const cluster = clusterOf(record, context)
    if (this.#running) return await this.#running.engine.client.configure(cluster)
    const engine = new RbdEngine({ ...context, self }, new CephClient(context.folder, cluster))
    await engine.start().catch(async (error: unknown) => {
      await engine.stop()
      throw error
    })
    this.#running = {
      engine,
      monitor: new ClusterMonitor(engine.client, context.clock, this.#stopped),
    }
  }

  async #stopEngine(): Promise<void> {
    const engine = this.#running?.engine
    this.#running = undefined
    await engine?.stop()
  }
}
