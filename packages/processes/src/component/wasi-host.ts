import type { WasiHostLoader } from '@mycelium/tasks'

/** Loads the host of processes for tasks. Give it to `tasksComponentWith`. */
export const loadWasiHost: WasiHostLoader = async () =>
  (await import('../task/command-thread.ts')).startCommandThread
