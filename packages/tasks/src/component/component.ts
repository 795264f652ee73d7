import {
  codeOf,
  type Component,
  defineComponent,
  EXIT_NOT_READY,
  EXIT_USAGE,
  wholeNumber,
} from '@mycelium/component'
import { addTask } from './cli.ts'
import { taskCapabilities, TASKS_COMMANDS } from './commands.ts'

/** The component that runs tasks for other members and sends tasks to them. */
export const tasksComponent: Component = defineComponent({
  name: 'tasks',
  needs: ['links', 'state'],
  isWantedAtStart: ({ taskThreads }) => taskThreads > 0,
  settings: {
    shape: {
      /** The number of threads that run tasks for other members. 0 disables them. */
      taskThreads: wholeNumber(0, 256).default(0),
      /** The capabilities that this node offers to tasks, such as `ffmpeg@6`. */
      taskCapabilities: taskCapabilities.default([]),
    },
    sharing: {
      taskThreads: { localBecause: 'one authority could make every machine run its tasks' },
      taskCapabilities: 'network',
    },
  },
  commands: TASKS_COMMANDS,
  cli: addTask,
  words: {
    exitCodes: {
      ERR_TASKS_MODULE: EXIT_USAGE,
      ERR_TASKS_LIMIT: EXIT_USAGE,
      ERR_TASKS_UNPLACED: EXIT_NOT_READY,
    },
    remedyOf: (error) =>
      codeOf(error) === 'ERR_TASKS_UNPLACED'
        ? 'compare --requires with taskCapabilities of the nodes that offer CPU time, or try later'
        : undefined,
  },
  load: async () => (await import('./running.ts')).createTasks,
})
