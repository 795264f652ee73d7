/** The daemon component of this package. It needs the optional peer dependencies. */
export { GUEST_GRANTS_PREFIX, TASK_API } from '../constants.ts'
export type { CopiedFile } from './cli-files.ts'
export { readCopies } from './cli.ts'
export { tasksComponent, tasksComponentWith } from './component.ts'
export {
  type TaskApiInit,
  type TaskApiListener,
  type TaskCaller,
  TASKS_SERVICE,
  type TasksOfNode,
} from './service.ts'
