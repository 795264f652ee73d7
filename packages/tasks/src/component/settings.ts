import { type Settings, wholeNumber } from '@mycelium/component'
import { TASK_MEBIBYTES_MAX, taskCapabilities } from './commands.ts'

const shape = {
  /**
   * The number of threads that run tasks for other nodes. With 0, this node runs none. See
   * docs/how-to/tasks.md.
   */
  taskThreads: wholeNumber(0, 256).default(0),
  /**
   * The most memory that this node gives one WASI task, including the task's files. Together with
   * its module, input and output, a task may take 5.5 times as much.
   */
  taskMemoryMebibytes: wholeNumber(1, TASK_MEBIBYTES_MAX).default(512),
  /** The capabilities that this node offers to `task run --requires`, such as `ffmpeg@6`. */
  taskCapabilities: taskCapabilities.default([]),
}

export const TASKS_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    taskThreads: { localBecause: 'one authority could make every machine run its tasks' },
    taskMemoryMebibytes: {
      localBecause: "it is the owner's limit on what others run on a machine",
    },
    taskCapabilities: 'network',
  },
}
