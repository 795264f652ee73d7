import type { VerifiedResult } from '@mycelium/consensus'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { LimitExceeded, SuitedWorker } from './core/dispatch-types.ts'
import type { TaskModule } from './task-module.ts'

/** The accepted output of a task. */
export interface TaskResult {
  readonly output: Uint8Array
  /** The worker that produced the output. */
  readonly worker: NodeId
  /**
   * Set by `verifiedBy`: the agreeing workers, the Byzantine ones (`liars`), and whether a BFT
   * group has confirmed the result.
   */
  readonly verified?: Omit<VerifiedResult, 'output'> & { readonly isFinal: boolean }
}

/** A task that has not been sent to any worker, with its call's and its dispatcher's limits. */
export interface WholeTask {
  readonly module: TaskModule
  readonly input: Uint8Array
  readonly timeoutMs: number
  readonly deadlineMs: number
  readonly outputBytesMax: number
  readonly attemptsMax: number
  /** Aborts with the call, and when the dispatcher stops. */
  readonly signal: AbortSignal
  /**
   * Returns all suitable workers: at least `countMin`, if the task waits for workers. Rejects like
   * `run`.
   */
  workers(options: {
    readonly countMin: number
    readonly without: readonly NodeId[]
  }): Promise<readonly SuitedWorker[]>
}

/** One worker's unverified result of a task. */
export interface TaskClaim {
  readonly worker: NodeId
  readonly answer:
    | { readonly type: 'output'; readonly output: Uint8Array }
    /** The module trapped or was rejected. A Byzantine worker can fake this too. */
    | { readonly type: 'failure'; readonly code: string; readonly why: string }
    /** The task exceeds the limits of the worker or the module's memory. */
    | LimitExceeded
}

/** What a verifier may use. */
export interface VerificationContext extends AbortOptions {
  /** The hash of the module. */
  readonly module: string
  readonly input: Uint8Array
  /**
   * Runs the task again on a node that is not in `without`, with the same deadline and limits as
   * any task. Calls may be concurrent. Rejects like `run`.
   */
  again(without: readonly NodeId[]): Promise<TaskClaim>
}

/**
 * Decides which result of a task is accepted. A verifier that trusts the worker accepts its claim.
 * Others rerun the task on different nodes, always or on a sample, and compare the results.
 */
export interface ResultVerifier {
  /** Resolves with the accepted claim. If it rejects, `run` rejects with the same error. */
  verify(claim: TaskClaim, context: VerificationContext): Promise<TaskClaim>
  /** Replaces `verify` when workers must commit to their results before any is revealed. */
  compute?(task: WholeTask): Promise<TaskResult>
}

/** Accepts the first worker's result unverified. Use it if nobody else depends on the result. */
export const acceptFirst: ResultVerifier = Object.freeze({
  verify: async (claim: TaskClaim) => await Promise.resolve(claim),
})
