import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { TaskAttempt, TaskLimit, TaskLimitExcess } from '../errors.ts'

/** Something that a worker can do, or that a task needs; a higher version can do the lower's. */
export interface Capability {
  /** 1 to 64 bytes of UTF-8. */
  readonly name: string
  /** 0 and up. */
  readonly version: number
}

/** What a worker says of itself when a channel opens. */
export interface WorkerOffer {
  /** Tasks of this channel at a time. */
  readonly slots: number
  readonly capabilities: readonly Capability[]
  /** Names of capabilities that it is there for: what needs none of them goes elsewhere first. */
  readonly specialties: readonly string[]
  readonly memoryPagesMax: number
  readonly inputBytesMax: number
  readonly timeoutMsMax: number
}

/** `unproven` gets work only where too few are `trusted`; `barred` gets none. */
export type WorkerRank = 'trusted' | 'unproven' | 'barred'

export interface SuitedWorker {
  readonly node: NodeId
  readonly rank: WorkerRank
}

/** What a task asks of whoever computes it. */
export interface TaskDemand {
  /** Hash of its module. */
  readonly module: string
  readonly moduleBytes: number
  readonly inputBytes: number
  readonly memoryPagesMax: number
  /** That it may run. */
  readonly timeoutMs: number
  /** From its submission until it settles, whatever happens. */
  readonly deadlineMs: number
  readonly requires: readonly Capability[]
  /** Nodes that must not compute it. */
  readonly without: readonly NodeId[]
  /** Else it ends when no worker that is there suits it. */
  readonly waitsForWorkers: boolean
  /** It is given to nobody, and ends with those who suit it, when they are so many. */
  readonly suitedMin?: number
}

/** The task is larger than it may be. */
export interface LimitExceeded extends TaskLimitExcess {
  readonly type: 'limit'
  readonly what: TaskLimit
}

/** What a worker answers. */
export type WorkerAnswer =
  | { readonly type: 'output'; readonly output: Uint8Array }
  | { readonly type: 'failure'; readonly code: string; readonly why: string }
  | LimitExceeded

/** How a task ends. */
export type TaskEnd =
  | { readonly type: 'answered'; readonly worker: NodeId; readonly answer: WorkerAnswer }
  | { readonly type: 'suited'; readonly workers: readonly SuitedWorker[] }
  | { readonly type: 'cancelled' }
  /** A bound of the dispatcher. */
  | { readonly type: 'queue-full' }
  /** Nobody had a place for it: its deadline passed, or nobody is left who suits it. */
  | { readonly type: 'unplaced' }
  /** Every worker offers less. */
  | LimitExceeded
  /** Its deadline passed, or it failed too often. */
  | { readonly type: 'failed'; readonly attempts: readonly TaskAttempt[] }

/** Tasks, workers (one for each channel) and assignments have numbers that never repeat. */
export type DispatchInput =
  | { readonly type: 'submit'; readonly task: number; readonly demand: TaskDemand }
  | { readonly type: 'cancel'; readonly task: number }
  | { readonly type: 'connected'; readonly worker: number; readonly node: NodeId }
  | { readonly type: 'offer'; readonly worker: number; readonly offer: WorkerOffer }
  /** Tasks of others that it runs or that wait there. */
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

/** To be carried out in order. What a worker is told must reach it in order, or it is lost. */
export type DispatchEffect =
  | {
      readonly type: 'assign'
      readonly worker: number
      readonly assignment: number
      readonly task: number
      /** The module goes first: the worker does not have it, or not any more. */
      readonly sendsModule: boolean
    }
  | { readonly type: 'withdraw'; readonly worker: number; readonly assignment: number }
  | { readonly type: 'ping'; readonly worker: number; readonly nonce: number }
  /** The worker is given up; nothing more is told to it or expected from it. */
  | { readonly type: 'drop'; readonly worker: number; readonly why: string }
  /** A worker failed a task, which is tried again. */
  | { readonly type: 'reissued'; readonly task: number; readonly attempt: TaskAttempt }
  | { readonly type: 'settle'; readonly task: number; readonly end: TaskEnd }

/** Bounds and times of a dispatcher. */
export interface DispatchConfig {
  readonly tasksMax: number
  readonly tasksBytesMax: number
  readonly workersMax: number
  readonly attemptsMax: number
  readonly pingMs: number
  readonly silenceMs: number
}

/** A task that has no end yet. */
export interface TaskState {
  readonly id: number
  readonly demand: TaskDemand
  readonly deadline: MonotonicMs
  readonly attempts: TaskAttempt[]
  /** Nodes that had it. */
  readonly tried: Set<NodeId>
  assignment: Assignment | undefined
}

/** A place at a worker: taken until the worker answers, also when the task is no longer wanted. */
export interface Assignment {
  readonly id: number
  readonly worker: number
  readonly task: TaskState
  readonly assignedAt: MonotonicMs
  /** By when the worker must have answered: before, to the task; after, to the withdrawal. */
  deadline: MonotonicMs
  isWithdrawn: boolean
  /** The worker has had tasks of others for so long that this one may not have begun. */
  isQueued: boolean
}
