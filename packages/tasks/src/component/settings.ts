import { type Settings, wholeNumber } from '@mycelium/component'
import { taskCapabilities } from './commands.ts'

const shape = {
  /**
   * The number of threads that run tasks for other nodes. With 0, this node runs none. See
   * docs/how-to/tasks.md.
   */
  taskThreads: wholeNumber(0, 256).default(0),
  /** The capabilities that this node offers to `task run --requires`, such as `ffmpeg@6`. */
  taskCapabilities: taskCapabilities.default([]),
}

export const TASKS_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    taskThreads: { localBecause: 'one authority could make every machine run its tasks' },
    taskCapabilities: 'network',
  },
}
