/** The daemon component of this package. It needs the optional peer dependencies. */
export { PROCESSES_PREFIX } from '../constants.ts'
export { PROCESS_COMMANDS, type ProcessView } from './commands.ts'
export { processesComponent } from './component.ts'
