import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { TaskAttempt, TaskLimit, TaskLimitExcess } from '../errors.ts'

/** A feature that a worker offers or a task requires. A higher version satisfies a lower one. */
export interface Capability {
  /** 1 to 64 bytes of UTF-8. */
  readonly name: string
  /** 0 and up. */
  readonly version: number
}

/** What a worker advertises when a channel opens. */
export interface WorkerOffer {
  /** The number of tasks that it accepts at a time on this channel. */
  readonly slots: number
  readonly capabilities: readonly Capability[]
  /** The capabilities that it specializes in. Tasks that need none of them prefer other workers. */
  readonly specialties: readonly string[]
  readonly memoryPagesMax: number
  readonly inputBytesMax: number
  readonly timeoutMsMax: number
}

/** An `unproven` worker gets tasks only if too few are `trusted`. A `barred` one gets none. */
export type WorkerRank = 'trusted' | 'unproven' | 'barred'

/** A worker that meets a task's requirements. */
export interface SuitedWorker {
  readonly node: NodeId
  readonly rank: WorkerRank
}

/** A task's requirements of the worker that runs it. */
export interface TaskDemand {
  /** The hash of the module. */
  readonly module: string
  readonly moduleBytes: number
  readonly inputBytes: number
  readonly memoryPagesMax: number
  /** How long the task may run on a worker. */
  readonly timeoutMs: number
  /**
   * How long a worker may take before and after that, to fetch, compile and store by hash.
   * @default 0
   */
  readonly setupMs?: number
  /** The time from submission by which the task settles, whatever happens. */
  readonly deadlineMs: number
  readonly requires: readonly Capability[]
  /** Nodes that must not compute it. */
  readonly without: readonly NodeId[]
  /** If false, the task fails as soon as no connected worker is suitable. */
  readonly waitsForWorkers: boolean
  /**
   * If set, the task is not assigned. It settles with the suitable workers once there are this
   * many.
   */
  readonly suitedMin?: number
}

/** The task exceeds a limit. */
export interface LimitExceeded extends TaskLimitExcess {
  readonly type: 'limit'
  readonly what: TaskLimit
}

/** A worker's response to a task. */
export type WorkerAnswer =
  | { readonly type: 'output'; readonly output: Uint8Array }
  | { readonly type: 'failure'; readonly code: string; readonly why: string }
  | LimitExceeded

/** How a task ends. */
export type TaskEnd =
  | { readonly type: 'answered'; readonly worker: NodeId; readonly answer: WorkerAnswer }
  | { readonly type: 'suited'; readonly workers: readonly SuitedWorker[] }
  | { readonly type: 'cancelled' }
  /** The dispatcher's queue limit was reached. */
  | { readonly type: 'queue-full' }
  /** The task never got a slot: its deadline passed, or no suitable worker is left. */
  | { readonly type: 'unplaced' }
  /** The task exceeds the limits of every worker. */
  | LimitExceeded
  /** Its deadline passed, or it failed too often. */
  | { readonly type: 'failed'; readonly attempts: readonly TaskAttempt[] }

/** An input to the core. Task, worker (one per channel) and assignment numbers never repeat. */
export type DispatchInput =
  | { readonly type: 'submit'; readonly task: number; readonly demand: TaskDemand }
  | { readonly type: 'cancel'; readonly task: number }
  | { readonly type: 'connected'; readonly worker: number; readonly node: NodeId }
  | { readonly type: 'offer'; readonly worker: number; readonly offer: WorkerOffer }
  /** The number of other dispatchers' tasks that are running or queued on the worker. */
  | { readonly type: 'load'; readonly worker: number; readonly othersCount: number }
  | { readonly type: 'pong'; readonly worker: number; readonly nonce: number }
  | {
      readonly type: 'answer'
      readonly worker: number
      readonly assignment: number
      readonly answer: WorkerAnswer
    }
  | { readonly type: 'lost'; readonly worker: number }
  | { readonly type: 'tick' }

/**
 * An action for the caller to execute, in order. Messages must reach a worker in order; otherwise
 * the worker counts as lost.
 */
export type DispatchEffect =
  | {
      readonly type: 'assign'
      readonly worker: number
      readonly assignment: number
      readonly task: number
      /** True if the module must be sent first, because the worker has not cached it. */
      readonly sendsModule: boolean
    }
  | { readonly type: 'withdraw'; readonly worker: number; readonly assignment: number }
  | { readonly type: 'ping'; readonly worker: number; readonly nonce: number }
  /** Drops the worker. Nothing more is sent to it or expected from it. */
  | { readonly type: 'drop'; readonly worker: number; readonly why: string }
  /** A worker failed a task, which is tried again. */
  | { readonly type: 'reissued'; readonly task: number; readonly attempt: TaskAttempt }
  | { readonly type: 'settle'; readonly task: number; readonly end: TaskEnd }

/** The limits and timeouts of a dispatcher. */
export interface DispatchConfig {
  readonly tasksMax: number
  readonly tasksBytesMax: number
  readonly workersMax: number
  readonly attemptsMax: number
  readonly pingMs: number
  readonly silenceMs: number
}

/** A task that has not settled yet. */
export interface TaskState {
  readonly id: number
  readonly demand: TaskDemand
  readonly deadline: MonotonicMs
  readonly attempts: TaskAttempt[]
  /** The nodes to which it has been assigned. */
  readonly tried: Set<NodeId>
  assignment: Assignment | undefined
}

/** A slot on a worker. It stays occupied until the worker responds, even after a withdrawal. */
export interface Assignment {
  readonly id: number
  readonly worker: number
  readonly task: TaskState
  readonly assignedAt: MonotonicMs
  /** When the worker must have responded to the task or, once withdrawn, to the withdrawal. */
  deadline: MonotonicMs
  isWithdrawn: boolean
  /** True if the worker is so busy with other dispatchers' tasks that this may not have started. */
  isQueued: boolean
}
