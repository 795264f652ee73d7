import { type AbortOptions, checkRange, type Clock, type Defaulted } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { withClock } from '@mycelium/interface/system'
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

const TIMEOUT_MS_DEFAULT = 10_000

interface Job extends PromiseWithResolvers<Uint8Array> {
  readonly module: TaskModule
  readonly input: Uint8Array
  readonly timeoutMs: number
  readonly outputBytesMax: number
  /** Set while the job runs. Rejects the job and terminates its thread. */
  kill?: (reason: unknown) => void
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
  return new ThreadRunner(withClock(deps), resolveRunnerConfig(init))
}

class ThreadRunner extends TypedTarget<TaskRunnerEvents> implements TaskRunner {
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
    const limits = { timeoutMs, outputBytesMax }
    const job: Job = { ...Promise.withResolvers<Uint8Array>(), module, input, ...limits }
    this.#enqueue(job)
    const abort = (): void => this.#end(job, signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    try {
      return await job.promise
    } finally {
      signal?.removeEventListener('abort', abort)
    }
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
      if (this.#waitingBytes + job.input.length > queueBytesMax) {
        throw new TaskQueueFullError('bytes of input', queueBytesMax)
      }
    }
    this.#waiting.add(job)
    this.#waitingBytes += job.input.length
    this.#begin()
  }

  #leaveQueue(job: Job): boolean {
    if (!this.#waiting.delete(job)) return false
    this.#waitingBytes -= job.input.length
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
    job.kill?.(reason)
    if (this.#leaveQueue(job)) this.emit('load', this.load)
  }

  /** Never rejects. Resolves when the thread is free again, or gone. */
  async #execute(job: Job): Promise<void> {
    const thread = this.#idle.pop() ?? new TaskThread()
    job.kill = (reason) => {
      job.reject(reason)
      void thread.kill()
    }
    await thread.ready // thread startup does not count against the time limit
    const { timeoutMs } = job
    const cancelTimer = this.#clock.schedule(this.#clock.now() + timeoutMs, () =>
      job.kill?.(new TaskTimeoutError(timeoutMs)),
    )
    try {
      const { outputBytesMax } = job
      const module = this.#compiled.use(job.module.hash) ?? bytesOfModule(job.module)
      const reply = await thread.run({ module, input: job.input, outputBytesMax })
      this.#settle(job, reply)
    } catch (error) {
      job.reject(error)
    } finally {
      cancelTimer()
      if (thread.isAlive) this.#idle.push(thread)
      else await thread.kill() // it counts as running until it has exited
      this.#running.delete(job)
      this.#begin()
    }
  }

  #settle(job: Job, reply: ThreadReply): void {
    switch (reply.kind) {
      case 'output': {
        const { hash, byteLength } = job.module
        if (reply.compiled !== undefined) this.#compiled.put(hash, reply.compiled, byteLength)
        return job.resolve(reply.output)
      }
      case 'too-long': {
        const excess = { got: reply.outputBytes, max: job.outputBytesMax }
        return job.reject(new TaskLimitError('output bytes', excess))
      }
      case 'no-room': {
        const excess = { got: job.input.length, max: reply.inputBytesMax }
        return job.reject(new TaskLimitError('input bytes', excess))
      }
      case 'trap':
        return job.reject(new TaskTrapError(cut(reply.why)))
      case 'refused':
        return job.reject(new TaskModuleError(cut(reply.why)))
      case 'exhausted':
        return job.reject(new TaskCrashedError(cut(reply.why)))
    }
  }
}

function cut(reason: string): string {
  return reason.slice(0, REASON_CHARS_MAX)
}
