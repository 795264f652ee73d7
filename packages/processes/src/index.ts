/**
 * Lock-step processes: a WASI program runs on three nodes at once. A log orders its inputs, and its
 * output leaves when two replicas agree, so any one node may fail or miscompute.
 *
 * @packageDocumentation
 */
export type { AttachOptions, OutputSink } from './client/attach.ts'
export type { LogsOptions } from './client/logs.ts'
export type { ProcessAddress, ProcessDefinition, ReplicaSlot } from './core/definition.ts'
export type { ProcessExit } from './core/log-entry.ts'
export type { ReplicaStatus } from './core/messages.ts'
export type { Candidate } from './core/placement.ts'
export type { ProcessReport } from './core/process-report.ts'
export type {
  ProgramEvent,
  ProgramFailure,
  ProgramFile,
  ProgramInit,
  ProgramInput,
  ProgramObserver,
  ProgramOutput,
  ProgramProgress,
  RunningProgram,
  StartProgram,
  StreamId,
} from './core/program.ts'
export type { Outvoted } from './core/state-votes.ts'
export { createDiskStorage } from './disk-storage.ts'
export {
  ProcessConflictError,
  ProcessModuleError,
  ProcessNotFoundError,
  ProcessToolError,
  ProcessUnavailableError,
} from './errors.ts'
export type {
  NodePolicy,
  ProcessHostDeps,
  ProcessStorage,
  ProcessTable,
  ReplicaFiles,
} from './host-deps.ts'
export type { Move } from './operations.ts'
export { createProcessHost, type ProcessHost, type ProcessHostInit } from './process-host.ts'
export type { PipeSpec, ProcessSpec } from './process-spec.ts'
export { inspectProgram, prepareModule } from './program/prepare-module.ts'
export { sampleModule } from './program/samples.ts'
export { startProgram } from './program/start-program.ts'
