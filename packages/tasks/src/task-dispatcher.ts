import { addAbortListener } from 'node:events'
import { type BulkChannel, type Clock, type Defaulted, type NodeId } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { withClock } from '@mycelium/interface/system'
import { FRAME_OVERHEAD_BYTES } from './constants.ts'
import { DispatchCore } from './core/dispatch.ts'
import type {
  DispatchEffect,
  DispatchInput,
  SuitedWorker,
  TaskDemand,
  TaskEnd,
} from './core/dispatch-types.ts'
import { demandOf, type DispatchOptions, withoutAlso } from './dispatch-options.ts'
import {
  resolveDispatcherConfig,
  type TaskDispatcherConfig,
  type TaskDispatcherInit,
} from './dispatcher-config.ts'
import {
  type TaskAttempt,
  TaskFailedError,
  TaskLimitError,
  TaskModuleError,
  TaskQueueFullError,
  TasksClosedError,
  TaskTrapError,
  TaskUnplacedError,
} from './errors.ts'
import { FrameChannel } from './frame-channel.ts'
import {
  acceptFirst,
  type ResultVerifier,
  type TaskClaim,
  type TaskResult,
  type WholeTask,
} from './result-verifier.ts'
import { bytesOfModule, ModuleReference, type TaskModule } from './task-module.ts'
import { decodeWorkerFrame, encodeRequesterFrame } from './wire.ts'
import type { WorkerTrust } from './worker-trust.ts'

export interface TaskDispatcherDeps {
  readonly clock: Clock
  /** Decides what is accepted as a result. @default {@link acceptFirst} */
  readonly verifier?: ResultVerifier
  /**
   * Decides which workers get tasks.
   * @default all are trusted
   */
  readonly trust?: WorkerTrust
}

/** A worker as the dispatcher sees it. */
export interface WorkerView {
  readonly node: NodeId
  /** The number of slots, which is 0 until the worker has sent its offer. */
  readonly slots: number
  readonly taken: number
  /** The number of other dispatchers' tasks on the worker. */
  readonly othersCount: number
  /** The smoothed round-trip time. */
  readonly rttMs: number
}

export interface TaskDispatcherEvents {
  /** A worker's channel has ended. `why` is absent if it closed cleanly. */
  'worker-lost': { readonly node: NodeId; readonly why?: string }
  /** A worker failed a task, which is tried again. */
  reissued: TaskAttempt
}

/** Spreads tasks over workers. */
export interface TaskDispatcher extends TypedTarget<TaskDispatcherEvents>, AsyncDisposable {
  readonly workers: readonly WorkerView[]
  /** Adds the peer as a worker until the channel ends. Nothing else may read the channel. */
  add(channel: BulkChannel): void
  /**
   * Runs a task and settles exactly once, whatever happens to workers. Do not modify `input` until
   * then. Aborting also withdraws the task from its worker.
   *
   * Rejects with `ERR_TASKS_QUEUE_FULL`, `ERR_TASKS_UNPLACED` (no worker got it by the deadline),
   * `ERR_TASKS_FAILED` (no attempt gave a result), `ERR_TASKS_TRAP`, `ERR_TASKS_MODULE`,
   * `ERR_TASKS_LIMIT`, `ERR_TASKS_CLOSED`, or the verifier's error.
   */
  run(module: TaskModule, input: Uint8Array, options?: DispatchOptions): Promise<TaskResult>
  /** Ends all tasks and channels. Idempotent; settles when the channels are over. */
  stop(): Promise<void>
}

const TASK_DISPATCHER_INIT: Shape<TaskDispatcherInit> = {
  tasksMax: 'number?',
  tasksBytesMax: 'number?',
  workersMax: 'number?',
  attemptsMax: 'number?',
  pingMs: 'number?',
  silenceMs: 'number?',
  outputBytesMax: 'number?',
}

/**
 * Creates a dispatcher without workers.
 * @throws {RangeError} a value of `init` is out of bounds
 */
export function createTaskDispatcher(
  deps: Defaulted<TaskDispatcherDeps> = {},
  init: TaskDispatcherInit = {},
): TaskDispatcher {
  checkFactory('createTaskDispatcher', [deps, {}], [init, TASK_DISPATCHER_INIT])
  return new ChannelDispatcher(withClock(deps), resolveDispatcherConfig(init))
}

/** The suitable workers if the demand has `suitedMin`, otherwise a worker's claim. */
type Outcome = TaskClaim | readonly SuitedWorker[]

interface PendingTask extends PromiseWithResolvers<Outcome> {
  readonly module: TaskModule
  readonly input: Uint8Array
  readonly demand: TaskDemand
}

interface AddedChannel {
  readonly channel: BulkChannel
  readonly frames: FrameChannel
  readonly ended: Promise<void>
}

class ChannelDispatcher extends TypedTarget<TaskDispatcherEvents> implements TaskDispatcher {
  readonly #clock: Clock
  readonly #verifier: ResultVerifier
  readonly #config: TaskDispatcherConfig
  readonly #core: DispatchCore
  readonly #tasks: Map<number, PendingTask> = new Map()
  readonly #channels: Map<number, AddedChannel> = new Map()
  readonly #inputs: DispatchInput[] = []
  /** Tasks that the verifier has taken over, with the bytes of their inputs. */
  readonly #handedOver: Map<AbortController, number> = new Map()
  #numbers = 0
  #isStopped = false
  #cancelTimer: (() => void) | undefined

  constructor(deps: TaskDispatcherDeps, config: TaskDispatcherConfig) {
    super()
    this.#clock = deps.clock
    this.#verifier = deps.verifier ?? acceptFirst
    this.#config = config
    this.#core = new DispatchCore(config, (node) => deps.trust?.standingOf(node).rank ?? 'trusted')
  }

  get workers(): readonly WorkerView[] {
    return Array.from(this.#core.workers, ({ node, offer, assignments, othersCount, rttMs }) => ({
      node,
      slots: offer?.slots ?? 0,
      taken: assignments.size,
      othersCount,
      rttMs,
    }))
  }

  add(channel: BulkChannel): void {
    if (this.#isStopped) throw new TasksClosedError('dispatcher')
    const worker = ++this.#numbers
    const frameBytesMax = this.#config.outputBytesMax + FRAME_OVERHEAD_BYTES
    const frames = new FrameChannel(channel, { frameBytesMax })
    const ended = this.#read(worker, channel, frames)
    this.#channels.set(worker, { channel, frames, ended })
    this.#step({ type: 'connected', worker, node: channel.remote })
  }

  async run(
    module: TaskModule,
    input: Uint8Array,
    options: DispatchOptions = {},
  ): Promise<TaskResult> {
    const { signal, verifier = this.#verifier } = options
    const demand = demandOf(module, input, options)
    const compute = verifier.compute?.bind(verifier)
    if (compute !== undefined)
      return await this.#handOver(compute, { module, input, demand }, signal)
    const again = async (without: readonly NodeId[]): Promise<TaskClaim> =>
      (await this.#submit(module, input, withoutAlso(demand, without), signal)) as TaskClaim
    const context = { module: module.hash, input, again, ...(signal && { signal }) }
    const { worker, answer } = await verifier.verify(await again([]), context)
    if (answer.type === 'output') return { output: answer.output, worker }
    if (answer.type === 'limit') throw new TaskLimitError(answer.what, answer)
    throw answer.code === 'ERR_TASKS_TRAP'
      ? new TaskTrapError(answer.why)
      : new TaskModuleError(answer.why)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const task of this.#tasks.keys()) this.#cancel(task, new TasksClosedError('dispatcher'))
    for (const task of this.#handedOver.keys()) task.abort(new TasksClosedError('dispatcher'))
    const channels = [...this.#channels.values()]
    for (const { channel } of channels) channel.abort(new TasksClosedError('dispatcher'))
    await Promise.all(channels.map(async ({ ended }) => await ended))
    this.#cancelTimer?.()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #handOver(
    compute: (task: WholeTask) => Promise<TaskResult>,
    { module, input, demand }: Pick<PendingTask, 'module' | 'input' | 'demand'>,
    callers: AbortSignal | undefined,
  ): Promise<TaskResult> {
    const { tasksMax, tasksBytesMax, outputBytesMax, attemptsMax } = this.#config
    const bytes = [...this.#handedOver.values()].reduce((sum, one) => sum + one, input.length)
    if (this.#handedOver.size >= tasksMax || bytes > tasksBytesMax) {
      throw new TaskQueueFullError('tasks', tasksMax)
    }
    const own = new AbortController()
    const signal = callers === undefined ? own.signal : AbortSignal.any([own.signal, callers])
    const workers: WholeTask['workers'] = async ({ countMin: suitedMin, without }) => {
      const asked = { ...withoutAlso(demand, without), suitedMin }
      return (await this.#submit(module, input, asked, signal)) as readonly SuitedWorker[]
    }
    const { timeoutMs, deadlineMs } = demand
    const bounds = { timeoutMs, deadlineMs, outputBytesMax, attemptsMax }
    this.#handedOver.set(own, input.length)
    try {
      return await compute({ module, input, signal, workers, ...bounds })
    } finally {
      this.#handedOver.delete(own)
    }
  }

  async #submit(
    module: TaskModule,
    input: Uint8Array,
    demand: TaskDemand,
    signal: AbortSignal | undefined,
  ): Promise<Outcome> {
    if (this.#isStopped) throw new TasksClosedError('dispatcher')
    signal?.throwIfAborted()
    const task = ++this.#numbers
    const pending = { ...Promise.withResolvers<Outcome>(), module, input, demand }
    this.#tasks.set(task, pending)
    using _ = signal && addAbortListener(signal, () => this.#cancel(task, signal.reason))
    this.#step({ type: 'submit', task, demand })
    return await pending.promise
  }

  #cancel(task: number, reason: unknown): void {
    this.#tasks.get(task)?.reject(reason)
    this.#step({ type: 'cancel', task })
  }

  /** Feeds a worker's frames to the core until its channel ends. Never rejects. */
  async #read(worker: number, channel: BulkChannel, frames: FrameChannel): Promise<void> {
    let why: string | undefined
    try {
      await frames.read((body) => this.#step({ ...decodeWorkerFrame(body), worker }))
    } catch (error) {
      why = messageOf(error)
    }
    this.#channels.delete(worker)
    this.#step({ type: 'lost', worker })
    this.emit('worker-lost', { node: channel.remote, ...(why !== undefined && { why }) })
  }

  /** Processes inputs one at a time, even if a listener calls back during a step. */
  #step(input: DispatchInput): void {
    this.#inputs.push(input)
    if (this.#inputs.length > 1) return
    for (let next = this.#inputs[0]; next !== undefined; next = this.#inputs[0]) {
      for (const effect of this.#core.step(next, this.#clock.now())) this.#execute(effect)
      this.#inputs.shift()
    }
    this.#cancelTimer?.()
    const at = this.#core.nextDeadline()
    this.#cancelTimer =
      at === Infinity ? undefined : this.#clock.schedule(at, () => this.#step({ type: 'tick' }))
  }

  #execute(effect: DispatchEffect): void {
    switch (effect.type) {
      case 'assign':
        return this.#assign(effect)
      case 'withdraw': {
        const { assignment } = effect
        const frame = encodeRequesterFrame({ type: 'withdraw', assignment })
        return this.#channels.get(effect.worker)?.frames.send(frame)
      }
      case 'ping': {
        const frame = encodeRequesterFrame({ type: 'ping', nonce: effect.nonce })
        void this.#channels.get(effect.worker)?.frames.sendUrgent(frame)
        return
      }
      case 'drop':
        return this.#channels.get(effect.worker)?.channel.abort(new Error(effect.why))
      case 'reissued':
        return this.emit('reissued', effect.attempt)
      case 'settle':
        return this.#settle(effect.task, effect.end)
    }
  }

  #assign({ worker, assignment, task, sendsModule }: DispatchEffect & { type: 'assign' }): void {
    const { frames } = this.#channels.get(worker) ?? {}
    const pending = this.#tasks.get(task)
    if (frames === undefined || pending === undefined) return // its channel is just ending
    const { module, input, demand } = pending
    if (module instanceof ModuleReference)
      return frames.send(encodeRequesterFrame({ type: 'manifest', assignment, manifest: input }))
    if (sendsModule) {
      frames.send(encodeRequesterFrame({ type: 'module', bytes: bytesOfModule(module) }))
    }
    const { outputBytesMax } = this.#config
    const { timeoutMs } = demand
    frames.send(
      encodeRequesterFrame({
        type: 'task',
        assignment,
        module: module.hash,
        timeoutMs,
        outputBytesMax,
        input,
      }),
    )
  }

  #settle(id: number, end: TaskEnd): void {
    const task = this.#tasks.get(id)
    this.#tasks.delete(id)
    if (task === undefined) return
    switch (end.type) {
      case 'answered':
        return task.resolve({ worker: end.worker, answer: end.answer })
      case 'suited':
        return task.resolve(end.workers)
      case 'cancelled':
        return // already rejected with the abort reason
      case 'queue-full':
        return task.reject(new TaskQueueFullError('tasks', this.#config.tasksMax))
      case 'unplaced':
        return task.reject(new TaskUnplacedError(task.demand.deadlineMs))
      case 'limit':
        return task.reject(new TaskLimitError(end.what, end))
      case 'failed':
        return task.reject(new TaskFailedError(end.attempts))
    }
  }
}
