import type { Clock, Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { pause } from '@mycelium/interface/system'
import { DRIVER, RETRY_MS, RETRY_MS_MAX } from './constants.ts'
import type { StorageObjects } from './core/objects.ts'
import { readyStatusOf } from './core/plan-snapshots.ts'
import { planTasks } from './core/plan-tasks.ts'
import type { Step, Task } from './core/task.ts'
import type { Provisioner } from './driver-types.ts'
import type { KubernetesApi } from './kubernetes-api.ts'
import type { SnapshotStore, VolumeStore } from './volume-store.ts'

export interface ProvisionerDeps {
  readonly api: KubernetesApi
  readonly volumes: VolumeStore
  /** Without it, snapshots and claims with a `dataSource` fail. */
  readonly snapshots?: SnapshotStore
  readonly clock: Clock
  readonly logger?: Logger
}

/** How many volumes are handled at once. One may wait a minute for an unreachable machine. */
const LANES = 4
/** The API's limit on the `message` of an Event. */
const MESSAGE_CHARACTERS_MAX = 1_024

export class TaskProvisioner implements Provisioner {
  readonly #deps: ProvisionerDeps
  readonly #end = new AbortController()
  /** The second half is for copies, which take too long to have other volumes wait for them. */
  readonly #lanes = Array.from({ length: 2 * LANES }, () => new Serial())
  /**
   * The planned tasks, keyed by their JSON. A finished task stays here while it is planned, so it
   * does not run again.
   */
  readonly #planned = new Map<string, AbortController>()

  constructor(deps: ProvisionerDeps) {
    this.#deps = deps
  }

  update(objects: StorageObjects): void {
    const tasks = new Map(planTasks(objects).map((task) => [JSON.stringify(task), task]))
    for (const [key, wanted] of this.#planned) {
      if (tasks.delete(key)) continue
      wanted.abort()
      this.#planned.delete(key)
    }
    for (const [key, task] of tasks) {
      const wanted = new AbortController()
      this.#planned.set(key, wanted)
      void this.#runWithRetry(task, AbortSignal.any([wanted.signal, this.#end.signal]))
    }
  }

  async stop(): Promise<void> {
    this.#end.abort()
    await Promise.all(this.#lanes.map((lane) => lane.run(() => {})))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  /**
   * Retries a task until it succeeds or is no longer wanted. An attempt that has started runs to
   * its end, so nothing is left half done.
   */
  async #runWithRetry(task: Task, unwanted: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    const index = Buffer.from(task.volume).reduce((sum, byte) => sum + byte, 0) % LANES
    const lane = this.#lanes[task.steps.some(({ type }) => type === 'copy') ? LANES + index : index]
    let told: string | undefined
    for (let ms = RETRY_MS; !unwanted.aborted; ms = Math.min(2 * ms, RETRY_MS_MAX)) {
      try {
        return await lane?.run(async () => {
          for (const step of unwanted.aborted ? [] : task.steps) await this.#take(step, task.volume)
        })
      } catch (error) {
        const message = messageOf(error)
        if (message !== told && !unwanted.aborted && (await this.#warn(task, message)))
          told = message
      }
      await pause(ms, unwanted, clock)
    }
  }

  get #snapshots(): SnapshotStore {
    if (this.#deps.snapshots) return this.#deps.snapshots
    throw new Error('these volumes have no snapshots, and take no dataSource')
  }

  async #take(step: Step, volume: string): Promise<unknown> {
    const { api, volumes } = this.#deps
    const options = { signal: this.#end.signal }
    options.signal.throwIfAborted()
    switch (step.type) {
      case 'refuse':
        throw new Error(step.why)
      case 'make':
        return await volumes.make(volume, step.wish, options)
      case 'copy':
        return await this.#snapshots.copy(volume, step.wish, step.source, options)
      case 'take-snapshot':
      case 'find-snapshot': {
        const { type, snapshot, path } = step
        const method = type === 'take-snapshot' ? 'take' : 'find'
        const stored = await this.#snapshots[method](volume, snapshot, options)
        return await api.patch(
          path,
          { status: readyStatusOf({ volume, snapshot }, stored) },
          options,
        )
      }
      case 'remove-snapshot':
        return await this.#snapshots.remove(volume, step.snapshot, options)
      case 'allow':
        return await volumes.allow(volume, step.nodes, options)
      case 'grow':
        return await volumes.grow(volume, step.sizeBytes, options)
      case 'erase':
        return await volumes.erase(volume, options)
      case 'create':
      case 'patch':
        return await api[step.type](step.path, step.body, options)
      case 'delete':
        return await api.delete(step.path, options)
    }
  }

  /**
   * Logs a failure and posts it as an Event.
   * @returns whether Kubernetes accepted the Event
   */
  async #warn({ about, reason, volume }: Task, message: string): Promise<boolean> {
    const { api, clock, logger } = this.#deps
    logger?.log('warn', 'csi:failed', { volume, reason, message })
    const at = new Date(clock.unixMs()).toISOString()
    const event = {
      metadata: { generateName: `${volume}-` },
      involvedObject: about,
      type: 'Warning',
      reason,
      message: message.slice(0, MESSAGE_CHARACTERS_MAX),
      source: { component: DRIVER },
      count: 1,
      firstTimestamp: at,
      lastTimestamp: at,
    }
    const path = `/api/v1/namespaces/${about.namespace ?? 'default'}/events`
    return await api.create(path, event, { signal: this.#end.signal }).then(
      () => true,
      () => false,
    )
  }
}
