import type { Providing } from '@mycelium/component'
import type { WasiHostLoader } from '../by-hash/wasi-host.ts'
import type { TASKS_COMMANDS } from './commands.ts'
import { grantHandlers } from './handlers/grants.ts'
import { mapTasks } from './handlers/map.ts'
import { runTask } from './handlers/run.ts'
import type { TasksOfNode } from './service.ts'
import { TaskSubmitter } from './submitter.ts'
import { TaskManager, type TaskManagerDeps, type TaskManagerInit } from './task-manager.ts'

/** Returns the factory of the running component, which is both a worker and a requester. */
export function tasksWith(loadHost: WasiHostLoader | undefined) {
  return (
    context: TaskManagerDeps,
    init: TaskManagerInit,
  ): Providing<typeof TASKS_COMMANDS, TasksOfNode> => {
    const tasks = new TaskManager(context, { ...init, loadHost })
    const submitter = new TaskSubmitter(tasks)
    const parts = { context, blobs: tasks.blobs, submitter }
    return {
      start: () => tasks.start(),
      handlers: {
        'task.run': (input, options) => runTask(tasks, input, options),
        'task.map': (input, options) => mapTasks(parts, input, options),
        ...grantHandlers(context),
      },
      provides: {
        serveTaskApi: async (api) => await (await import('./http/server.ts')).serveApi(parts, api),
      },
      isBusy: () => tasks.isBusy(),
      offers: () => tasks.offers(),
      [Symbol.asyncDispose]: async () => {
        await submitter[Symbol.asyncDispose]()
        await tasks[Symbol.asyncDispose]()
      },
    }
  }
}
