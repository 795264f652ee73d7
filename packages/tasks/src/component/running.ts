import type { RunningComponent } from '@mycelium/component'
import type { TASKS_COMMANDS } from './commands.ts'
import { taskHandlers } from './handlers.ts'
import { TaskManager, type TaskManagerInit, type TaskManagerDeps } from './task-manager.ts'

/** Creates the component that computes tasks for other nodes, and sends tasks to them. */
export function createTasks(
  context: TaskManagerDeps,
  init: TaskManagerInit,
): RunningComponent<typeof TASKS_COMMANDS> {
  const tasks = new TaskManager(context, init)
  return {
    start: () => tasks.start(),
    handlers: taskHandlers(tasks),
    isBusy: () => tasks.isBusy(),
    offers: () => tasks.offers(),
    [Symbol.asyncDispose]: () => tasks[Symbol.asyncDispose](),
  }
}
