/**
 * Assigns tasks to workers. A task has one worker at a time and settles once. If its worker
 * crashes, fails or stops responding, the task is reassigned.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type {
  Assignment,
  DispatchConfig,
  DispatchEffect,
  DispatchInput,
  TaskDemand,
  TaskEnd,
  TaskState,
  WorkerAnswer,
  WorkerOffer,
  WorkerRank,
} from './dispatch-types.ts'
import { choose, RunTimes, transferMs } from './placement.ts'
import { WorkerState } from './worker-state.ts'

/**
 * The allowance for queueing and network delay, on top of a task's run time. A higher value
 * tolerates slow workers; a lower one retries silently lost tasks sooner.
 */
const ANSWER_SLACK_MS = 2_000
/** The time for a worker to confirm a withdrawal. Without a limit it could hold slots forever. */
const WITHDRAW_MS = 5_000
/** Failures that would recur on any worker with the same module and input. */
const FINAL_CODES: ReadonlySet<string> = new Set(['ERR_TASKS_TRAP', 'ERR_TASKS_MODULE'])
/** Failures that would recur on the same worker, so only other workers are tried. */
const LOCAL_CODES: ReadonlySet<string> = new Set(['ERR_TASKS_TIMEOUT', 'ERR_TASKS_CRASHED'])

/** The dispatcher's state machine, without I/O. */
export class DispatchCore {
  readonly #config: DispatchConfig
  readonly #rankOf: (node: NodeId) => WorkerRank
  readonly #tasks: Map<number, TaskState> = new Map()
  readonly #workers: Map<number, WorkerState> = new Map()
  readonly #times = new RunTimes()
  /** The queue of unassigned tasks. Retried tasks go to the front. */
  #waiting: TaskState[] = []
  #bytes = 0
  #assignmentsMade = 0
  #pingsMade = 0
  #effects: DispatchEffect[] = []

  constructor(config: DispatchConfig, rankOf: (node: NodeId) => WorkerRank = () => 'trusted') {
    this.#rankOf = rankOf
    this.#config = config
  }

  get workers(): Iterable<WorkerState> {
    return this.#workers.values()
  }

  step(input: DispatchInput, now: MonotonicMs): readonly DispatchEffect[] {
    this.#effects = []
    this.#take(input, now)
    this.#expire(now)
    this.#place(now)
    return this.#effects
  }

  /** Returns when `step` must next be called, or Infinity if only an input requires it. */
  nextDeadline(): MonotonicMs {
    let next = Infinity
    for (const { deadline } of this.#tasks.values()) next = Math.min(next, deadline)
    for (const worker of this.#workers.values()) {
      const pingAt = worker.ping === undefined ? worker.pingAt : Infinity
      next = Math.min(next, pingAt, worker.heardAt + this.#config.silenceMs)
      for (const { deadline } of worker.assignments.values()) next = Math.min(next, deadline)
    }
    return next
  }

  #take(input: DispatchInput, now: MonotonicMs): void {
    if (input.type === 'tick') return
    if (input.type === 'submit') return this.#submit(input.task, input.demand, now)
    if (input.type === 'cancel') {
      const task = this.#tasks.get(input.task)
      if (task !== undefined) this.#settle(task, { type: 'cancelled' }, now)
      return
    }
    if (input.type === 'connected') {
      if (this.#workers.size >= this.#config.workersMax) {
        this.#effects.push({ type: 'drop', worker: input.worker, why: 'too many workers' })
      } else this.#workers.set(input.worker, new WorkerState(input.worker, input.node, now))
      return
    }
    const worker = this.#workers.get(input.worker)
    if (worker === undefined) return // a late message from a dropped worker
    worker.heardAt = now
    switch (input.type) {
      case 'offer':
        worker.offer = input.offer
        break
      case 'load':
        worker.othersCount = input.othersCount
        break
      case 'pong':
        worker.pong(input.nonce, { now, pingMs: this.#config.pingMs })
        break
      case 'answer':
        this.#answer(worker, input.assignment, input.answer, now)
        break
      case 'lost':
        this.#lose(worker, now)
        break
    }
  }

  #submit(id: number, demand: TaskDemand, now: MonotonicMs): void {
    const { tasksMax, tasksBytesMax } = this.#config
    if (this.#tasks.size >= tasksMax || this.#bytes + demand.inputBytes > tasksBytesMax) {
      this.#effects.push({ type: 'settle', task: id, end: { type: 'queue-full' } })
      return
    }
    const task: TaskState = {
      id,
      demand,
      deadline: now + demand.deadlineMs,
      attempts: [],
      tried: new Set(),
      assignment: undefined,
    }
    this.#tasks.set(id, task)
    this.#bytes += demand.inputBytes
    this.#waiting.push(task)
  }

  /** Ends a task and withdraws it from its worker, if it has one. */
  #settle(task: TaskState, end: TaskEnd, now: MonotonicMs): void {
    this.#tasks.delete(task.id)
    this.#bytes -= task.demand.inputBytes
    this.#waiting = this.#waiting.filter((other) => other !== task)
    this.#withdraw(task, now)
    this.#effects.push({ type: 'settle', task: task.id, end })
  }

  #withdraw(task: TaskState, now: MonotonicMs): void {
    const { assignment } = task
    if (assignment === undefined) return
    task.assignment = undefined
    assignment.isWithdrawn = true
    assignment.deadline = now + WITHDRAW_MS
    const { worker, id } = assignment
    this.#effects.push({ type: 'withdraw', worker, assignment: id })
  }

  #answer(worker: WorkerState, id: number, answer: WorkerAnswer, now: MonotonicMs): void {
    const assignment = worker.assignments.get(id)
    if (assignment === undefined) return // a second answer
    worker.assignments.delete(id)
    if (assignment.isWithdrawn) return
    const { task } = assignment
    task.assignment = undefined
    if (answer.type === 'failure' && !FINAL_CODES.has(answer.code)) {
      return this.#failed(task, worker, answer.code, now)
    }
    const tookMs = Math.max(0, now - assignment.assignedAt - worker.rttMs)
    this.#times.learn(worker, task.demand.module, tookMs)
    this.#settle(task, { type: 'answered', worker: worker.node, answer }, now)
  }

  /**
   * Records a failed attempt and requeues the task, unless a retry is pointless or over the limit.
   */
  #failed(task: TaskState, { node }: WorkerState, failure: string, now: MonotonicMs): void {
    const attempt = { worker: node, failure }
    task.attempts.push(attempt)
    const isPointless = LOCAL_CODES.has(failure) && !this.#mayGoElsewhere(task)
    if (isPointless || task.attempts.length >= this.#config.attemptsMax) {
      this.#settle(task, { type: 'failed', attempts: task.attempts }, now)
      return
    }
    this.#waiting.unshift(task)
    this.#effects.push({ type: 'reissued', task: task.id, attempt })
  }

  /** Returns true if an untried worker is suitable, or a worker has not sent its offer yet. */
  #mayGoElsewhere(task: TaskState): boolean {
    return [...this.#workers.values()].some((worker) => {
      return worker.offer === undefined || isFresh(worker, task)
    })
  }

  #lose(worker: WorkerState, now: MonotonicMs): void {
    this.#workers.delete(worker.id)
    for (const { task, isWithdrawn } of worker.assignments.values()) {
      if (isWithdrawn) continue
      task.assignment = undefined
      this.#failed(task, worker, 'lost', now)
    }
  }

  #drop(worker: WorkerState, why: string, now: MonotonicMs): void {
    this.#effects.push({ type: 'drop', worker: worker.id, why })
    this.#lose(worker, now)
  }

  #expire(now: MonotonicMs): void {
    for (const worker of this.#workers.values()) {
      if (now >= worker.heardAt + this.#config.silenceMs) {
        this.#drop(worker, 'it stopped responding', now)
        continue
      }
      const late = [...worker.assignments.values()].filter(({ deadline }) => now >= deadline)
      if (late.some(({ isWithdrawn }) => isWithdrawn)) {
        this.#drop(worker, 'it did not confirm a withdrawal', now)
        continue
      }
      for (const assignment of late) this.#late(worker, assignment, now)
      if (worker.ping === undefined && now >= worker.pingAt) this.#ping(worker, now)
    }
    for (const task of this.#tasks.values()) {
      if (now < task.deadline) continue
      const { attempts, assignment } = task
      const isUnplaced = attempts.length === 0 && (assignment?.isQueued ?? true)
      this.#settle(task, isUnplaced ? { type: 'unplaced' } : { type: 'failed', attempts }, now)
    }
  }

  /**
   * Handles an overdue assignment. A busy worker may not have started it, so it gets more time
   * unless another worker has a free slot.
   */
  #late(worker: WorkerState, assignment: Assignment, now: MonotonicMs): void {
    const { task, assignedAt, deadline } = assignment
    const isBusy = worker.othersCount > 0
    const isFreeElsewhere = [...this.#workers.values()].some((other) => {
      return other.freeSlots > 0 && isFresh(other, task)
    })
    if (isBusy && !isFreeElsewhere) {
      assignment.isQueued = true
      assignment.deadline = now + (deadline - assignedAt)
      return
    }
    this.#withdraw(task, now)
    this.#failed(task, worker, isBusy ? 'busy' : 'no answer', now)
  }

  #ping(worker: WorkerState, now: MonotonicMs): void {
    const nonce = ++this.#pingsMade
    worker.ping = { nonce, sentAt: now }
    this.#effects.push({ type: 'ping', worker: worker.id, nonce })
  }

  /** Assigns queued tasks to free slots in order. A task that fits nowhere blocks no other. */
  #place(now: MonotonicMs): void {
    if (this.#waiting.length === 0) return
    let freeSlots = 0
    for (const worker of this.#workers.values()) {
      worker.rank = this.#rankOf(worker.node)
      freeSlots += Math.max(0, worker.freeSlots)
    }
    const left: TaskState[] = []
    for (const task of this.#waiting) {
      const mayGo = freeSlots > 0 && task.demand.suitedMin === undefined
      const worker = mayGo ? choose(this.#workers.values(), task, this.#times) : undefined
      if (worker === undefined) left.push(task)
      else {
        this.#assign(task, worker, now)
        freeSlots--
      }
    }
    this.#waiting = left
    const workers = [...this.#workers.values()]
    if (workers.some(({ offer }) => offer === undefined)) return
    for (const task of left) {
      const end = endOfWaiting(workers, task)
      if (end !== undefined) this.#settle(task, end, now)
    }
  }

  #assign(task: TaskState, worker: WorkerState, now: MonotonicMs): void {
    const { demand } = task
    const { timeoutMs, setupMs = 0 } = demand
    const answerMs = 2 * timeoutMs + setupMs + worker.rttMs + transferMs(worker, task)
    const assignment: Assignment = {
      id: ++this.#assignmentsMade,
      worker: worker.id,
      task,
      assignedAt: now,
      deadline: now + answerMs + ANSWER_SLACK_MS,
      isWithdrawn: false,
      isQueued: false,
    }
    task.assignment = assignment
    task.tried.add(worker.node)
    worker.assignments.set(assignment.id, assignment)
    const sendsModule = worker.moduleCache.use(demand.module) === undefined
    if (sendsModule) worker.moduleCache.put(demand.module, true, demand.moduleBytes)
    const { id } = assignment
    this.#effects.push({
      type: 'assign',
      worker: worker.id,
      assignment: id,
      task: task.id,
      sendsModule,
    })
  }
}

function isFresh(worker: WorkerState, task: TaskState): boolean {
  return !task.tried.has(worker.node) && worker.suits(task.demand)
}

/** Returns how an unassigned task ends, or `undefined` if it waits. All offers must be known. */
function endOfWaiting(workers: readonly WorkerState[], task: TaskState): TaskEnd | undefined {
  const { demand } = task
  const suits = (worker: WorkerState): boolean => worker.suits(demand)
  if (!demand.waitsForWorkers && !workers.some(suits)) return endOfUnsuited(workers, task)
  if (demand.suitedMin === undefined) return undefined
  // A node may have several channels.
  const suited = new Map(workers.filter(suits).map(({ node, rank }) => [node, { node, rank }]))
  if (demand.waitsForWorkers && suited.size < demand.suitedMin) return undefined
  return { type: 'suited', workers: [...suited.values()] }
}

/** Returns how a task without a suitable worker ends, naming the limit if it exceeds them all. */
function endOfUnsuited(workers: readonly WorkerState[], task: TaskState): TaskEnd {
  const { attempts, demand } = task
  if (attempts.length > 0) return { type: 'failed', attempts }
  const offers = workers.flatMap(({ offer }) => offer ?? [])
  const most = (of: (offer: WorkerOffer) => number): number => Math.max(...offers.map(of))
  const bounds = [
    ['memory pages', demand.memoryPagesMax, most((offer) => offer.memoryPagesMax)],
    ['input bytes', demand.inputBytes, most((offer) => offer.inputBytesMax)],
    ['timeout ms', demand.timeoutMs, most((offer) => offer.timeoutMsMax)],
  ] as const
  const exceeded = offers.length > 0 && bounds.find(([, got, max]) => got > max)
  if (!exceeded) return { type: 'unplaced' }
  const [what, got, max] = exceeded
  return { type: 'limit', what, got, max }
}
