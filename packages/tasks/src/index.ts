/**
 * Runs tasks, which are sandboxed WebAssembly computations, in threads with memory and time limits,
 * and distributes them over workers that may crash or be Byzantine.
 *
 * @packageDocumentation
 */
export type {
  CommandInit,
  CommandOutcome,
  CommandThread,
  WasiHostLoader,
} from './by-hash/wasi-host.ts'
export type { ModuleDemands } from './core/inspect-module.ts'
export type { Capability, LimitExceeded, SuitedWorker, WorkerRank } from './core/dispatch-types.ts'
export type { DispatchOptions } from './dispatch-options.ts'
export type { TaskDispatcherInit } from './dispatcher-config.ts'
export {
  TASK_LIMITS,
  type TaskAttempt,
  TaskBlobError,
  TaskCrashedError,
  TaskFailedError,
  TaskFrameError,
  TaskLimitError,
  type TaskLimit,
  type TaskLimitExcess,
  TaskModuleError,
  TaskQueueFullError,
  TasksClosedError,
  TaskTimeoutError,
  TaskTooFewError,
  TaskTrapError,
  TaskUnplacedError,
} from './errors.ts'
export {
  acceptFirst,
  type ResultVerifier,
  type TaskClaim,
  type TaskResult,
  type VerificationContext,
  type WholeTask,
} from './result-verifier.ts'
export type { TaskRunnerConfig, TaskRunnerInit } from './runner-config.ts'
export {
  createTaskDispatcher,
  type TaskDispatcher,
  type TaskDispatcherDeps,
  type TaskDispatcherEvents,
  type WorkerView,
} from './task-dispatcher.ts'
export { loadTaskModule, type TaskModule } from './task-module.ts'
export {
  createTaskRunner,
  type RunnerLoad,
  type RunOptions,
  type TaskRunner,
  type TaskRunnerDeps,
  type TaskRunnerEvents,
} from './task-runner.ts'
export {
  serveTasks,
  type TaskService,
  type TaskServiceDeps,
  type TaskServiceInit,
} from './task-service.ts'
export { type ResultJudge, verifiedBy, type VerifiedByOptions } from './verified-by.ts'
export { computeWith } from './verified-task.ts'
export type { WorkerTrust } from './worker-trust.ts'
