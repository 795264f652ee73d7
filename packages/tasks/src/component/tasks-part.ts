import {
  type Handlers,
  type Links,
  type NodeContext,
  NotReadyError,
  type Offer,
  type RunningComponent,
  type SharedState,
} from '@mycelium/component'
import type { AbortOptions, BulkChannel } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import type { Capability } from '../core/dispatch-types.ts'
import { createTaskDispatcher } from '../task-dispatcher.ts'
import { loadTaskModule } from '../task-module.ts'
import { createTaskRunner, type TaskRunner } from '../task-runner.ts'
import { serveTasks, type TaskService } from '../task-service.ts'
import { type CommandInput, type CommandResult, TASK_SECONDS_MAX } from './commands.ts'
import type { TASKS_COMMANDS } from './commands.ts'

/** Under this name the registry has the nodes that lend their processors. */
const TASKS_SERVICE = 'mycelium-tasks'
const PREFIX = 'tasks/'
/** Nodes that are asked for one task: more do not make it faster. */
const WORKERS_MAX = 16
/** To open a channel to a node; whoever takes longer is left out. */
const OPEN_MS_MAX = 5_000
/** A task that lost its worker begins anew elsewhere: so many times as long it may take in all. */
const DEADLINE_FACTOR = 3

type TasksPartDeps = NodeContext & Links & SharedState

export interface TasksPartInit {
  /** For others; 0: none. */
  readonly taskThreads: number
  /** Of these threads, as `ffmpeg@6`. */
  readonly taskCapabilities: readonly string[]
}

/** Computation for others, and by others, in a daemon. */
export class TasksPart implements RunningComponent<typeof TASKS_COMMANDS> {
  readonly handlers: Handlers<typeof TASKS_COMMANDS> = {
    'task.run': (input, options) => this.#run(input, options),
  }
  readonly #deps: TasksPartDeps
  readonly #threads: number
  readonly #capabilities: readonly Capability[]
  readonly #ends = new AsyncDisposableStack()

  constructor(deps: TasksPartDeps, { taskThreads, taskCapabilities }: TasksPartInit) {
    this.#deps = deps
    this.#threads = taskThreads
    this.#capabilities = taskCapabilities.map(capabilityOf)
  }

  start(): void {
    if (this.#threads === 0) return
    const { clock, channels } = this.#deps
    const runner: TaskRunner = this.#ends.use(
      createTaskRunner(
        { clock },
        { threadsMax: this.#threads, timeoutMsMax: TASK_SECONDS_MAX * 1_000 },
      ),
    )
    const incoming = channels.accept(PREFIX)
    const capabilities = this.#capabilities
    const service: TaskService = serveTasks({ runner, channels: incoming }, { capabilities })
    this.#ends.use(service)
  }

  isBusy(): boolean {
    return this.#threads > 0
  }

  offers(): readonly Offer[] {
    return this.#threads > 0 ? [{ service: TASKS_SERVICE }] : []
  }

  /** Rejects as `TaskDispatcher.run` of the tasks package, and `ERR_NODE_NOT_READY`. */
  async #run(
    input: CommandInput<'task.run'>,
    options: AbortOptions,
  ): Promise<CommandResult<'task.run'>> {
    const module = loadTaskModule(Buffer.from(input.module, 'base64'))
    const { clock } = this.#deps
    await using dispatcher = createTaskDispatcher({ clock })
    for (const channel of await this.#openAll()) dispatcher.add(channel)
    if (dispatcher.workers.length === 0) {
      throw new NotReadyError('no node lends its processors', {
        fix: 'set taskThreads in the configuration of some',
      })
    }
    const timeoutMs = input.timeoutSeconds * 1_000
    const deadlineMs = DEADLINE_FACTOR * timeoutMs
    const requires = input.requires.map(capabilityOf)
    const limits = { ...options, timeoutMs, deadlineMs, requires, waitsForWorkers: false }
    const result = await dispatcher.run(module, Buffer.from(input.input, 'base64'), limits)
    return { output: Buffer.from(result.output).toString('base64'), worker: result.worker }
  }

  async #openAll(): Promise<BulkChannel[]> {
    const { channels, directory, logger } = this.#deps
    const reached = directory.offersOf(TASKS_SERVICE).filter(({ isReached }) => isReached)
    const signal = AbortSignal.timeout(OPEN_MS_MAX)
    const opened = await Promise.allSettled(
      [...new Set(reached.map(({ node }) => node))]
        .slice(0, WORKERS_MAX)
        .map(async (node) => await channels.open(node, `${PREFIX}1`, { signal })),
    )
    return opened.flatMap((one) => {
      if (one.status === 'fulfilled') return one.value
      logger.log('info', 'a worker cannot be reached', { error: String(one.reason) })
      return []
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}

function capabilityOf(text: string): Capability {
  const [name = '', version = '0'] = text.split('@')
  return { name, version: Number(version) }
}
