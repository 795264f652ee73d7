import { addAbortListener } from 'node:events'
import { type AbortOptions, checkRange, type Clock, type Defaulted } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { unlessAborted, withClock, withTimeout } from '@mycelium/interface/system'
import { COMPILED_MODULES_MAX, REASON_CHARS_MAX } from './constants.ts'
import { ModuleCache } from './core/module-cache.ts'
import {
  TaskCrashedError,
  TaskLimitError,
  TaskModuleError,
  TaskQueueFullError,
  TasksClosedError,
  TaskTimeoutError,
  TaskTrapError,
} from './errors.ts'
import { resolveRunnerConfig, type TaskRunnerConfig, type TaskRunnerInit } from './runner-config.ts'
import { bytesOfModule, type TaskModule } from './task-module.ts'
import { TaskThread } from './task-thread.ts'
import type { EngineModule, ThreadReply } from './thread-main.ts'

export interface TaskRunnerDeps {
  readonly clock: Clock
}

export interface RunOptions extends AbortOptions {
  /**
   * The time limit in ms, excluding queueing.
   * @default 10,000, or the runner's limit if lower
   */
  readonly timeoutMs?: number
  /**
   * The maximum output size in bytes.
   * @default the runner's limit, which also caps it
   */
  readonly outputBytesMax?: number
}

export interface RunnerLoad {
  readonly running: number
  readonly queued: number
}

export interface TaskRunnerEvents {
  /** A task was queued, started or ended. */
  load: RunnerLoad
}

/** Runs tasks on this machine. */
export interface TaskRunner extends TypedTarget<TaskRunnerEvents>, AsyncDisposable {
  readonly config: TaskRunnerConfig
  readonly load: RunnerLoad
  /**
   * Runs a task and resolves with a copy of its output. `input` is read when the task starts, so do
   * not modify it before. Tasks start in call order. Aborting ends the task even while it runs.
   *
   * Rejects with `ERR_TASKS_LIMIT` (too large for this runner or for its own memory),
   * `ERR_TASKS_QUEUE_FULL`, `ERR_TASKS_MODULE` (the engine rejects it), `ERR_TASKS_TRAP`,
   * `ERR_TASKS_TIMEOUT`, `ERR_TASKS_CRASHED` or `ERR_TASKS_CLOSED`.
   */
  run(module: TaskModule, input: Uint8Array, options?: RunOptions): Promise<Uint8Array>
  /** Ends all tasks and threads. Idempotent; settles when the last thread is gone. */
  stop(): Promise<void>
}

/** A runner whose limit of threads also covers tasks with limits or a thread of their own. */
export interface SharedRunner extends TaskRunner {
  /** Queues `work` like a task. Its signal aborts with the call, and when the runner stops. */
  occupy(work: Work, options: AbortOptions): Promise<Uint8Array>
}

/** Runs a module on one of the runner's threads, whatever the runner's limits of size are. */
export type RunModule = (task: ModuleRun) => Promise<Uint8Array>
type Work = (signal: AbortSignal, runModule: RunModule) => Promise<Uint8Array>

const TIMEOUT_MS_DEFAULT = 10_000

interface ModuleRun {
  readonly module: TaskModule
  readonly input: Uint8Array
  readonly timeoutMs: number
  readonly outputBytesMax: number
}

interface Job extends PromiseWithResolvers<Uint8Array> {
  readonly work: Work
  readonly inputBytes: number
  /** Aborting it terminates the job's thread. */
  readonly ended: AbortController
}

const TASK_RUNNER_INIT: Shape<TaskRunnerInit> = {
  threadsMax: 'number?',
  queueMax: 'number?',
  queueBytesMax: 'number?',
  memoryPagesMax: 'number?',
  inputBytesMax: 'number?',
  outputBytesMax: 'number?',
  timeoutMsMax: 'number?',
  cacheBytesMax: 'number?',
}

/**
 * Creates a runner.
 * @throws {RangeError} a value of `init` is out of bounds
 */
export function createTaskRunner(
  deps: Defaulted<TaskRunnerDeps> = {},
  init: TaskRunnerInit = {},
): TaskRunner {
  checkFactory('createTaskRunner', [deps, {}], [init, TASK_RUNNER_INIT])
  return createSharedRunner(withClock(deps), init)
}

/** @throws {RangeError} a value of `init` is out of bounds */
export function createSharedRunner(deps: TaskRunnerDeps, init: TaskRunnerInit): SharedRunner {
  return new ThreadRunner(deps, resolveRunnerConfig(init))
}

class ThreadRunner extends TypedTarget<TaskRunnerEvents> implements SharedRunner {
  readonly config: TaskRunnerConfig
  readonly #clock: Clock
  readonly #compiled: ModuleCache<EngineModule>
  readonly #waiting: Set<Job> = new Set()
  readonly #running: Map<Job, Promise<void>> = new Map()
  readonly #idle: TaskThread[] = []
  #waitingBytes = 0
  #isStopped = false

  constructor({ clock }: TaskRunnerDeps, config: TaskRunnerConfig) {
    super()
    this.#clock = clock
    this.config = config
    this.#compiled = new ModuleCache({
      bytesMax: config.cacheBytesMax,
      modulesMax: COMPILED_MODULES_MAX,
    })
  }

  get load(): RunnerLoad {
    return { running: this.#running.size, queued: this.#waiting.size }
  }

  async run(module: TaskModule, input: Uint8Array, options: RunOptions = {}): Promise<Uint8Array> {
    const { config } = this
    const { signal, timeoutMs = Math.min(TIMEOUT_MS_DEFAULT, config.timeoutMsMax) } = options
    if (this.#isStopped) throw new TasksClosedError('runner')
    signal?.throwIfAborted()
    bytesOfModule(module)
    checkRange('timeoutMs', timeoutMs, [1, Number.MAX_SAFE_INTEGER])
    this.#checkLimits(module, input, timeoutMs)
    const outputBytesMax = Math.min(options.outputBytesMax ?? Infinity, config.outputBytesMax)
    const work: Work = (_, runModule) => runModule({ module, input, timeoutMs, outputBytesMax })
    return await this.#submit({ work, inputBytes: input.length }, signal)
  }

  async occupy(work: Work, { signal }: AbortOptions): Promise<Uint8Array> {
    if (this.#isStopped) throw new TasksClosedError('runner')
    signal?.throwIfAborted()
    return await this.#submit({ work, inputBytes: 0 }, signal)
  }

  async #submit(
    task: Pick<Job, 'work' | 'inputBytes'>,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array> {
    const job: Job = {
      ...Promise.withResolvers<Uint8Array>(),
      ...task,
      ended: new AbortController(),
    }
    this.#enqueue(job)
    using _ = signal && addAbortListener(signal, () => this.#end(job, signal.reason))
    return await job.promise
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const job of [...this.#waiting, ...this.#running.keys()]) {
      this.#end(job, new TasksClosedError('runner'))
    }
    await Promise.all(this.#running.values())
    await Promise.all(this.#idle.splice(0).map(async (thread) => await thread.kill()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #checkLimits(module: TaskModule, input: Uint8Array, timeoutMs: number): void {
    const { inputBytesMax, memoryPagesMax, timeoutMsMax } = this.config
    const check = (what: TaskLimitError['what'], got: number, max: number): void => {
      if (got > max) throw new TaskLimitError(what, { got, max })
    }
    check('memory pages', module.memoryPagesMax, memoryPagesMax)
    check('input bytes', input.length, inputBytesMax)
    check('timeout ms', timeoutMs, timeoutMsMax)
  }

  #enqueue(job: Job): void {
    const { threadsMax, queueMax, queueBytesMax } = this.config
    if (this.#running.size >= threadsMax) {
      if (this.#waiting.size >= queueMax) throw new TaskQueueFullError('tasks', queueMax)
      if (this.#waitingBytes + job.inputBytes > queueBytesMax) {
        throw new TaskQueueFullError('bytes of input', queueBytesMax)
      }
    }
    this.#waiting.add(job)
    this.#waitingBytes += job.inputBytes
    this.#begin()
  }

  #leaveQueue(job: Job): boolean {
    if (!this.#waiting.delete(job)) return false
    this.#waitingBytes -= job.inputBytes
    return true
  }

  /** Starts queued jobs while threads are available. */
  #begin(): void {
    for (const job of this.#waiting) {
      if (this.#running.size >= this.config.threadsMax) break
      this.#leaveQueue(job)
      this.#running.set(job, this.#execute(job))
    }
    this.emit('load', this.load)
  }

  #end(job: Job, reason: unknown): void {
    job.reject(reason)
    job.ended.abort(reason)
    if (this.#leaveQueue(job)) this.emit('load', this.load)
  }

  /** Never rejects. Resolves when the job's thread is free again, or gone. */
  async #execute(job: Job): Promise<void> {
    const { signal } = job.ended
    const [outcome] = await Promise.allSettled([
      job.work(signal, (task) => this.#runOnThread(task, signal)),
    ])
    this.#running.delete(job)
    this.#begin()
    if (outcome.status === 'fulfilled') job.resolve(outcome.value)
    else job.reject(outcome.reason)
  }

  async #runOnThread(task: ModuleRun, signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted()
    const { timeoutMs, input, outputBytesMax } = task
    const thread = this.#idle.pop() ?? new TaskThread()
    const createError = (): Error => new TaskTimeoutError(timeoutMs)
    try {
      await unlessAborted(thread.ready, signal) // startup does not count against the time limit
      const module = this.#compiled.use(task.module.hash) ?? bytesOfModule(task.module)
      const reply = await withTimeout(
        { clock: this.#clock, ms: timeoutMs, signal, createError },
        (limit) => unlessAborted(thread.run({ module, input, outputBytesMax }), limit),
      )
      this.#idle.push(thread)
      return this.#outputOf(task, reply)
    } finally {
      // The task counts as running until its thread has exited.
      if (!this.#idle.includes(thread)) await thread.kill()
    }
  }

  #outputOf(task: ModuleRun, reply: ThreadReply): Uint8Array {
    switch (reply.kind) {
      case 'output': {
        const { hash, byteLength } = task.module
        if (reply.compiled !== undefined) this.#compiled.put(hash, reply.compiled, byteLength)
        return reply.output
      }
      case 'too-long':
        throw new TaskLimitError('output bytes', {
          got: reply.outputBytes,
          max: task.outputBytesMax,
        })
      case 'no-room':
        throw new TaskLimitError('input bytes', {
          got: task.input.length,
          max: reply.inputBytesMax,
        })
      case 'trap':
        throw new TaskTrapError(cut(reply.why))
      case 'refused':
        throw new TaskModuleError(cut(reply.why))
      case 'exhausted':
        throw new TaskCrashedError(cut(reply.why))
    }
  }
}

function cut(reason: string): string {
  return reason.slice(0, REASON_CHARS_MAX)
}
