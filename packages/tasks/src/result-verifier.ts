import type { VerifiedResult } from '@mycelium/consensus'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { LimitExceeded, SuitedWorker } from './core/dispatch-types.ts'
import type { TaskModule } from './task-module.ts'

export interface TaskResult {
  readonly output: Uint8Array
  /** Whose output it is. */
  readonly worker: NodeId
  /** With `verifiedBy`: who agreed, who lied, and whether a group has judged. */
  readonly verified?: Omit<VerifiedResult, 'output'> & { readonly isFinal: boolean }
}

/** A task that no worker has seen yet, with the bounds of its call and of the dispatcher. */
export interface WholeTask {
  readonly module: TaskModule
  readonly input: Uint8Array
  readonly timeoutMs: number
  readonly deadlineMs: number
  readonly outputBytesMax: number
  readonly attemptsMax: number
  /** Aborts with the call, and when the dispatcher stops. */
  readonly signal: AbortSignal
  /** All that suit it: at least `countMin`, if the task waits for workers. Rejects as `run`. */
  workers(options: {
    readonly countMin: number
    readonly without: readonly NodeId[]
  }): Promise<readonly SuitedWorker[]>
}

/** What one worker says a task comes to: nobody has checked it yet. */
export interface TaskClaim {
  readonly worker: NodeId
  readonly answer:
    | { readonly type: 'output'; readonly output: Uint8Array }
    /** The module trapped or was refused: a lie like any other, if it is one. */
    | { readonly type: 'failure'; readonly code: string; readonly why: string }
    /** Larger than the worker, or the memory of the module, allows. */
    | LimitExceeded
}

/** What a verifier may use. */
export interface VerificationContext extends AbortOptions {
  /** Hash of the module. */
  readonly module: string
  readonly input: Uint8Array
  /**
   * Has the task computed once more, by a node that is not among `without`; under the same deadline
   * and bounds as every task. May be called several times at once. Rejects as `run` does.
   */
  again(without: readonly NodeId[]): Promise<TaskClaim>
}

/**
 * Decides what is accepted as the result of a task: the place of verification by several workers.
 * One that trusts a worker takes its claim; others have the task computed again, once in a while or
 * always, by nodes that are not the first one, and compare.
 */
export interface ResultVerifier {
  /** Resolves with the claim that is accepted; rejects when none is: `run` rejects the same. */
  verify(claim: TaskClaim, context: VerificationContext): Promise<TaskClaim>
  /** Is called in place of `verify`, for claims that must be bound before any is seen. */
  compute?(task: WholeTask): Promise<TaskResult>
}

/** Takes what the first worker says. For tasks whose results nobody else depends on. */
export const acceptFirst: ResultVerifier = Object.freeze({
  verify: async (claim: TaskClaim) => await Promise.resolve(claim),
})
