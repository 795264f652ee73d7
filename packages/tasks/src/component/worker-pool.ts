import { NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { MANIFESTS_PURPOSE } from '../constants.ts'
import { TasksClosedError, TaskTooFewError } from '../errors.ts'
import { createTaskDispatcher, type TaskDispatcher } from '../task-dispatcher.ts'
import { type TaskManager, WORKER_SERVICE } from './task-manager.ts'
import { findCandidates, openWorker } from './workers.ts'

const POLL_INTERVAL_MS = 1_000
/** How long the channels stay open after the last task. They cost a ping a second. */
const IDLE_MS_MAX = 30_000

/** A dispatcher for all tasks by hash of this node. While it is in use, it follows the workers. */
export class WorkerPool implements AsyncDisposable {
  readonly #tasks: TaskManager
  readonly #opening = new Map<NodeId, Promise<void>>()
  #dispatcher: TaskDispatcher | undefined
  /** Resolves when the workers that were known at the start have been tried. */
  #connected: Promise<unknown> = Promise.resolve()
  #offering: ReadonlySet<NodeId> = new Set()
  #userCount = 0
  #usedAt = 0
  #cancelPoll: (() => void) | undefined
  #isStopped = false

  constructor(tasks: TaskManager) {
    this.#tasks = tasks
  }

  get workerCount(): number {
    return this.#dispatcher?.workers.length ?? 0
  }

  /** The number of tasks that the connected workers take at a time. */
  get slotCount(): number {
    return (this.#dispatcher?.workers ?? []).reduce((sum, { slots }) => sum + slots, 0)
  }

  /** Calls `work` once connected. Rejects with `ERR_NODE_NOT_READY` if workers are too few. */
  async use<Result>(
    work: (dispatcher: TaskDispatcher) => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    if (this.#isStopped) throw new TasksClosedError('dispatcher')
    const dispatcher = (this.#dispatcher ??= this.#create())
    const advice = () => ({ fix: findCandidates(this.#tasks, 'manifests').fix })
    this.#userCount++
    try {
      if (dispatcher.workers.length === 0) this.#connected = this.#connect(dispatcher)
      await unlessAborted(this.#connected, signal)
      if (dispatcher.workers.length === 0)
        throw new NotReadyError('no node offers CPU time', advice())
      return await work(dispatcher)
    } catch (error) {
      throw error instanceof TaskTooFewError ? new NotReadyError(error.message, advice()) : error
    } finally {
      this.#userCount--
      this.#usedAt = this.#tasks.deps.clock.now()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#close()
  }

  #create(): TaskDispatcher {
    const { deps, trust } = this.#tasks
    // A worker that has withdrawn its offer, as in a drain, finishes its tasks and gets no more.
    const standingOf = (node: NodeId) =>
      this.#offering.has(node) ? trust.standingOf(node) : ({ rank: 'barred' } as const)
    const dispatcher = createTaskDispatcher({ clock: deps.clock, trust: { standingOf } })
    this.#schedulePoll(dispatcher)
    return dispatcher
  }

  #schedulePoll(dispatcher: TaskDispatcher): void {
    const { clock } = this.#tasks.deps
    this.#cancelPoll = clock.schedule(clock.now() + POLL_INTERVAL_MS, () => {
      const isIdle = this.#userCount === 0 && clock.now() >= this.#usedAt + IDLE_MS_MAX
      if (isIdle) return void this.#close()
      void this.#connect(dispatcher)
      this.#schedulePoll(dispatcher)
    })
  }

  /** Opens a channel to each candidate that has none. Never rejects. */
  async #connect(dispatcher: TaskDispatcher): Promise<void> {
    const offers = this.#tasks.deps.directory.offersOf(WORKER_SERVICE)
    this.#offering = new Set(offers.map(({ node }) => node))
    const connected = new Set(dispatcher.workers.map(({ node }) => node))
    for (const node of findCandidates(this.#tasks, 'manifests').candidates) {
      if (!connected.has(node) && !this.#opening.has(node))
        this.#opening.set(node, this.#open(node))
    }
    await Promise.all(this.#opening.values())
  }

  async #open(node: NodeId): Promise<void> {
    const channel = await openWorker(this.#tasks, node, MANIFESTS_PURPOSE)
    this.#opening.delete(node)
    if (channel && this.#dispatcher) this.#dispatcher.add(channel)
    else channel?.abort(new TasksClosedError('dispatcher'))
  }

  async #close(): Promise<void> {
    const dispatcher = this.#dispatcher
    this.#dispatcher = undefined
    this.#cancelPoll?.()
    await dispatcher?.stop()
  }
}
