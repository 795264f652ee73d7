/** The daemon component of this package. It needs the optional peer dependencies. */
export { PROCESSES_PREFIX } from '../constants.ts'
export { PROCESS_COMMANDS, type ProcessView } from './commands.ts'
export { processesComponent } from './component.ts'
export type { ProcessPlan, RunOptions } from './cli-run.ts'
export { loadProcessRunner, type ProcessRunner } from './cli-runner.ts'
export { PROCESS_TABLE_PREFIX } from '../constants.ts'
export { loadWasiHost } from './wasi-host.ts'
