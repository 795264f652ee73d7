import {
  type Handlers,
  type Links,
  type NodeContext,
  NotReadyError,
  type Offer,
  type RunningComponent,
  type SharedState,
} from '@mycelium/component'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { LIARS_MAX } from '../constants.ts'
import type { Capability } from '../core/dispatch-types.ts'
import { TaskTooFewError } from '../errors.ts'
import { acceptFirst, type TaskResult } from '../result-verifier.ts'
import { createTaskDispatcher } from '../task-dispatcher.ts'
import { loadTaskModule } from '../task-module.ts'
import { createTaskRunner, type TaskRunner } from '../task-runner.ts'
import { serveTasks, type TaskService } from '../task-service.ts'
import type { WorkerTrust } from '../worker-trust.ts'
import { type CommandInput, type CommandResult, TASK_SECONDS_MAX } from './commands.ts'
import type { TASKS_COMMANDS } from './commands.ts'
import type { NodeVerifier } from './node-verifier.ts'
import { ExcludedWorkers } from './excluded-workers.ts'

/** Under this name the registry has the nodes that lend their processors. */
const TASKS_SERVICE = 'mycelium-tasks'
/** In the details of its offer: the versions of verified tasks that a node computes. */
const VERIFIES = '1'
const PREFIX = 'tasks/'
/** Nodes that are asked for one task: more do not make it faster. */
const WORKERS_MAX = 16
/** Among so many the workers of a verified task are drawn. */
const DRAWN_FROM_MAX = 64
/** To open a channel to a node; whoever takes longer is left out. */
const OPEN_MS_MAX = 5_000
/** A task that lost its worker begins anew elsewhere: so many times as long it may take in all. */
const DEADLINE_FACTOR = 3
/** A verified task has so much more: a group may have to decide about it. */
const JUDGING_MS = 30_000

type TasksPartDeps = NodeContext & Links & SharedState

export interface TaskManagerInit {
  /** For others; 0: none. */
  readonly taskThreads: number
  /** Of these threads, as `ffmpeg@6`. */
  readonly taskCapabilities: readonly string[]
}

/** Computation for others, and by others, in a daemon. */
export class TaskManager implements RunningComponent<typeof TASKS_COMMANDS> {
  readonly handlers: Handlers<typeof TASKS_COMMANDS> = {
    'task.run': (input, options) => this.#run(input, options),
  }
  readonly #deps: TasksPartDeps
  readonly #threads: number
  readonly #capabilities: readonly Capability[]
  readonly #ends = new AsyncDisposableStack()
  readonly #shunned: ExcludedWorkers
  readonly #trust: WorkerTrust = {
    standingOf: (node) =>
      this.#shunned.has(node) ? { rank: 'barred' } : this.#deps.trust.standingOf(node),
  }
  #verifier: Promise<NodeVerifier> | undefined

  constructor(deps: TasksPartDeps, { taskThreads, taskCapabilities }: TaskManagerInit) {
    this.#deps = deps
    this.#shunned = new ExcludedWorkers(deps)
    this.#threads = taskThreads
    this.#capabilities = taskCapabilities.map(capabilityOf)
  }

  async start(): Promise<void> {
    await this.#shunned.load()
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
    await (this.#verifier = this.#startVerifier(runner))
  }

  async #startVerifier(runner?: TaskRunner): Promise<NodeVerifier> {
    const { NodeVerifier } = await import('./node-verifier.ts')
    const verifier = this.#ends.use(new NodeVerifier(this.#deps, runner))
    await verifier.start()
    return verifier
  }

  isBusy(): boolean {
    return this.#threads > 0
  }

  offers(): readonly Offer[] {
    return this.#threads > 0 ? [{ service: TASKS_SERVICE, details: { verifies: [VERIFIES] } }] : []
  }

  /** Rejects as `TaskDispatcher.run` of the tasks package, and `ERR_NODE_NOT_READY`. */
  async #run(
    input: CommandInput<'task.run'>,
    options: AbortOptions,
  ): Promise<CommandResult<'task.run'>> {
    const module = loadTaskModule(Buffer.from(input.module, 'base64'))
    const { clock, trust } = this.#deps
    const liarsMax = Math.min(
      Math.max(input.liarsMax, Number(trust.policy('tasks.liars') ?? 0)),
      LIARS_MAX,
    )
    const verifier =
      liarsMax === 0
        ? acceptFirst
        : (await (this.#verifier ??= this.#startVerifier())).bearing(liarsMax, this.#shunned)
    await using dispatcher = createTaskDispatcher({ clock, verifier, trust: this.#trust })
    const { lenders, fix } = this.#lenders(liarsMax > 0)
    for (const channel of await this.#openAll(lenders)) dispatcher.add(channel)
    if (dispatcher.workers.length === 0) {
      throw new NotReadyError('no node lends its processors', { fix })
    }
    const timeoutMs = input.timeoutSeconds * 1_000
    const deadlineMs = DEADLINE_FACTOR * timeoutMs + (liarsMax > 0 ? JUDGING_MS : 0)
    const requires = input.requires.map(capabilityOf)
    const limits = { ...options, timeoutMs, deadlineMs, requires, waitsForWorkers: false }
    try {
      return this.#answer(await dispatcher.run(module, Buffer.from(input.input, 'base64'), limits))
    } catch (error) {
      throw error instanceof TaskTooFewError ? new NotReadyError(error.message, { fix }) : error
    } finally {
      await this.#shunned.save()
    }
  }

  #answer({ output, worker, verified }: TaskResult): CommandResult<'task.run'> {
    const answer = { output: Buffer.from(output).toString('base64'), worker }
    if (verified === undefined) return answer
    const { agreeing, liars, isFinal } = verified
    for (const node of liars) this.#deps.logger.log('warn', 'a worker lied', { node, isFinal })
    return { ...answer, verified: { agreeing: [...agreeing], liars: [...liars], isFinal } }
  }

  /** The trusted first, and what to do if they are too few. */
  #lenders(isVerified: boolean): { readonly lenders: readonly NodeId[]; readonly fix: string } {
    const reached = this.#deps.directory
      .offersOf(TASKS_SERVICE)
      .filter(({ isReached }) => isReached)
    const able = reached.filter(
      ({ details }) => !isVerified || details?.['verifies']?.includes(VERIFIES),
    )
    const nodes = new Set(able.map(({ node }) => node))
    const ranks = Object.groupBy(nodes, (node) => this.#trust.standingOf(node).rank)
    const { trusted = [], unproven = [], barred = [] } = ranks
    const fix =
      'set taskThreads in the configuration of some' +
      (able.length < reached.length ? ', or update those that are too old to verify' : '') +
      (barred.length > 0 ? ` (left out for lying: ${barred.join(', ')})` : '')
    const countMax = isVerified ? DRAWN_FROM_MAX : WORKERS_MAX
    return { lenders: [...trusted, ...unproven].slice(0, countMax), fix }
  }

  async #openAll(nodes: readonly NodeId[]): Promise<BulkChannel[]> {
    const { channels, logger } = this.#deps
    const signal = AbortSignal.timeout(OPEN_MS_MAX)
    const opened = await Promise.allSettled(
      nodes.map(async (node) => await channels.open(node, `${PREFIX}1`, { signal })),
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
