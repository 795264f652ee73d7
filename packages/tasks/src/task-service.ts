import { type AbortOptions, type BulkChannel, checkRange } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import {
  CAPABILITIES_MAX,
  CAPABILITY_NAME_BYTES_MAX,
  MANIFESTS_PURPOSE,
  SLOTS_MAX,
  SPECIALTIES_MAX,
} from './constants.ts'
import type { Capability, WorkerOffer } from './core/dispatch-types.ts'
import { ServedChannel } from './served-channel.ts'
import type { TaskRunner } from './task-runner.ts'

export interface TaskServiceDeps {
  readonly runner: TaskRunner
  /** Channels from authorized dispatchers, for example from `provider.accept('tasks/')`. */
  readonly channels: AsyncIterable<BulkChannel> | Iterable<BulkChannel>
  /**
   * Runs the tasks that name their module and inputs by hash, as a node's component sends them.
   * @default they are refused
   */
  readonly manifests?: {
    readonly memoryPagesMax: number
    run(manifest: Uint8Array, options: AbortOptions): Promise<Uint8Array>
  }
}

export interface TaskServiceInit {
  /**
   * The extra capabilities that this worker offers, at most 64.
   * @default none
   */
  readonly capabilities?: readonly Capability[]
  /**
   * The capabilities that it specializes in, at most 16. It gets tasks that require none of them
   * only if other workers would take more than four times as long.
   * @default none
   */
  readonly specialties?: readonly string[]
  /**
   * The maximum number of concurrent tasks per channel, 1..1,024. Tasks beyond the runner's threads
   * wait in its queue, which all channels share.
   * @default the runner's threads
   */
  readonly slots?: number
  /**
   * The maximum number of channels, 1..1,024. Further ones are closed at once.
   * @default 64
   */
  readonly channelsMax?: number
}

/** Makes a runner available to remote dispatchers. */
export interface TaskService extends AsyncDisposable {
  /** The number of channels being served. */
  readonly channelsCount: number
  /**
   * Stops accepting channels, and ends the open ones and their tasks. The runner keeps running.
   * Idempotent. Settles when all have ended, and rejects if the channel iterator failed. An
   * iterator that is waiting for a channel is told to return, but is not awaited.
   */
  stop(): Promise<void>
}

const CHANNELS_MAX_DEFAULT = 64
const CHANNELS_MAX = 1_024

const TASK_SERVICE_INIT: Shape<TaskServiceInit> = {
  capabilities: 'array?',
  specialties: 'array?',
  slots: 'number?',
  channelsMax: 'number?',
}

/**
 * Makes this process a worker.
 * @throws {RangeError} a value of `init` is out of bounds
 */
export function serveTasks(deps: TaskServiceDeps, init: TaskServiceInit = {}): TaskService {
  checkFactory(
    'serveTasks',
    [deps, { runner: 'object', channels: 'object|iterable' }],
    [init, TASK_SERVICE_INIT],
  )
  return new RunnerService(deps, init)
}

class RunnerService implements TaskService {
  readonly #deps: TaskServiceDeps
  readonly #offer: WorkerOffer
  readonly #channelsMax: number
  readonly #served: Map<ServedChannel, Promise<void>> = new Map()
  readonly #stopped = Promise.withResolvers<undefined>()
  readonly #listening = new AbortController()
  readonly #accepting: Promise<void>
  #isStopped = false

  constructor(deps: TaskServiceDeps, init: TaskServiceInit) {
    const { runner, channels } = deps
    this.#deps = deps
    this.#offer = resolveOffer(runner, init)
    this.#channelsMax = init.channelsMax ?? CHANNELS_MAX_DEFAULT
    checkRange('channelsMax', this.#channelsMax, [1, CHANNELS_MAX])
    const { signal } = this.#listening
    const reportToAll = (): void => {
      for (const served of this.#served.keys()) served.reportLoad()
    }
    runner.addEventListener('load', reportToAll, { signal })
    this.#accepting = this.#accept(channels)
    this.#accepting.catch(() => {}) // `stop` reports the error
  }

  get channelsCount(): number {
    return this.#served.size
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#stopped.resolve(undefined)
    this.#listening.abort()
    await Promise.allSettled([this.#accepting]) // no channel arrives after this
    for (const served of this.#served.keys()) served.end()
    await Promise.all(this.#served.values())
    await this.#accepting
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #accept(channels: TaskServiceDeps['channels']): Promise<void> {
    const iterator =
      Symbol.asyncIterator in channels
        ? channels[Symbol.asyncIterator]()
        : channels[Symbol.iterator]()
    for (;;) {
      const next = await Promise.race([iterator.next(), this.#stopped.promise])
      if (next === undefined || this.#isStopped) break
      if (next.done === true) return
      this.#serve(next.value)
    }
    void iterator.return?.()
  }

  #serve(channel: BulkChannel): void {
    if (this.#served.size >= this.#channelsMax) {
      channel.abort(new Error(`already ${this.#channelsMax} channels`))
      return
    }
    const { runner } = this.#deps
    const manifests = channel.purpose === MANIFESTS_PURPOSE ? this.#deps.manifests : undefined
    const offer = { ...this.#offer, ...(manifests && { memoryPagesMax: manifests.memoryPagesMax }) }
    const served = new ServedChannel(channel, { runner, manifests }, offer)
    this.#served.set(
      served,
      served.serve().finally(() => this.#served.delete(served)),
    )
  }
}

function resolveOffer(runner: TaskRunner, init: TaskServiceInit): WorkerOffer {
  const { capabilities = [], specialties = [] } = init
  const { threadsMax, memoryPagesMax, inputBytesMax, timeoutMsMax } = runner.config
  const slots = init.slots ?? threadsMax
  checkRange('slots', slots, [1, SLOTS_MAX])
  checkRange('capabilities.length', capabilities.length, [0, CAPABILITIES_MAX])
  checkRange('specialties.length', specialties.length, [0, SPECIALTIES_MAX])
  for (const { name, version } of capabilities) {
    checkName('capabilities', name)
    checkRange(`version of ${name}`, version, [0, Number.MAX_SAFE_INTEGER])
  }
  for (const name of specialties) checkName('specialties', name)
  return Object.freeze({
    slots,
    capabilities,
    specialties,
    memoryPagesMax,
    inputBytesMax,
    timeoutMsMax,
  })
}

function checkName(what: string, name: string): void {
  const { length } = new TextEncoder().encode(name)
  if (length >= 1 && length <= CAPABILITY_NAME_BYTES_MAX) return
  const shown = JSON.stringify(name)
  throw new RangeError(
    `${what} must have names of 1..${CAPABILITY_NAME_BYTES_MAX} bytes, got ${shown}`,
  )
}
