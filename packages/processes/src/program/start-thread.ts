import { Worker, type WorkerOptions } from 'node:worker_threads'
import { STACK_BYTES } from './prepared-format.ts'
import { THREAD_ENTRY } from './thread-entry.ts'

/** The heap holds inodes, names and tables. The memory and the files' contents are outside it. */
const RESOURCE_LIMITS = {
  maxOldGenerationSizeMb: 256,
  maxYoungGenerationSizeMb: 4,
  stackSizeMb: STACK_BYTES / 2 ** 20,
}

/** Starts a thread that runs `thread-main.ts`. */
export function startThread(
  options: Pick<WorkerOptions, 'name' | 'workerData' | 'transferList'>,
): Worker {
  const isBundled = typeof THREAD_ENTRY === 'string'
  return new Worker(THREAD_ENTRY, {
    ...options,
    eval: isBundled,
    execArgv: isBundled ? [] : ['--conditions=@mycelium/source'],
    ...(isBundled && { env: {} }), // The sources keep it, for Node's compile cache.
    // Nothing writes to these, and piping them would add listeners to the daemon's own streams.
    stdout: true,
    stderr: true,
    resourceLimits: RESOURCE_LIMITS,
  })
}
