import type { Links, NodeContext, Offer, SharedState } from '@mycelium/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import type { Capability } from '../core/dispatch-types.ts'
import { acceptFirst, type ResultVerifier } from '../result-verifier.ts'
import { createTaskRunner, type TaskRunner } from '../task-runner.ts'
import { serveTasks, type TaskService } from '../task-service.ts'
import type { WorkerTrust } from '../worker-trust.ts'
import { TASK_SECONDS_MAX } from './commands.ts'
import type { NodeVerifier } from './node-verifier.ts'
import { ExcludedWorkers } from './excluded-workers.ts'

/** The service name under which nodes that offer CPU time are registered. */
export const TASKS_SERVICE = 'mycelium-tasks'
/** The version of verified tasks that this node supports, as listed in its service offer. */
export const VERIFIES = '1'
/** The prefix of the purpose of every task channel. */
export const PREFIX = 'tasks/'

export type TaskManagerDeps = NodeContext & Links & SharedState

export interface TaskManagerInit {
  /** The number of threads that run tasks for other nodes. 0 disables them. */
  readonly taskThreads: number
  /** The capabilities that this node offers, such as `ffmpeg@6`. */
  readonly taskCapabilities: readonly string[]
}

/** Owns a daemon's task runner, task service, verifier and list of excluded workers. */
export class TaskManager implements AsyncDisposable {
  readonly deps: TaskManagerDeps
  readonly #threads: number
  readonly #capabilities: readonly Capability[]
  readonly #ends = new AsyncDisposableStack()
  readonly excluded: ExcludedWorkers
  readonly trust: WorkerTrust = {
    standingOf: (node) =>
      this.excluded.has(node) ? { rank: 'barred' } : this.deps.trust.standingOf(node),
  }
  #verifier: Promise<NodeVerifier> | undefined

  constructor(deps: TaskManagerDeps, { taskThreads, taskCapabilities }: TaskManagerInit) {
    this.deps = deps
    this.excluded = new ExcludedWorkers(deps)
    this.#threads = taskThreads
    this.#capabilities = taskCapabilities.map(capabilityOf)
  }

  async start(): Promise<void> {
    await this.excluded.load()
    if (this.#threads === 0) return
    const { clock, channels } = this.deps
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
    const verifier = this.#ends.use(new NodeVerifier(this.deps, runner))
    await verifier.start()
    return verifier
  }

  isBusy(): boolean {
    return this.#threads > 0
  }

  offers(): readonly Offer[] {
    if (this.#threads === 0 || this.deps.workload?.takesWork() === false) return []
    return [{ service: TASKS_SERVICE, details: { verifies: [VERIFIES] } }]
  }

  /** Returns a verifier that tolerates this many faulty workers. It is started at first use. */
  async verifierFor(liarsMax: number): Promise<ResultVerifier> {
    if (liarsMax === 0) return acceptFirst
    return (await (this.#verifier ??= this.#startVerifier())).tolerating(liarsMax, this.excluded)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}

/** Parses a capability such as `ffmpeg@6`. */
export function capabilityOf(text: string): Capability {
  const [name = '', version = '0'] = text.split('@')
  return { name, version: Number(version) }
}
