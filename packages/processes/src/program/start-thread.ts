import { Worker, type WorkerOptions } from 'node:worker_threads'
import { embed } from '@mycelium/interface/embed'
import { STACK_BYTES } from './prepared-format.ts'

const PROGRAM = embed('./thread-main.ts', import.meta.url)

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
  const { NODE_V8_COVERAGE } = process.env
  return new Worker(PROGRAM, {
    ...options,
    eval: true,
    execArgv: [],
    env: NODE_V8_COVERAGE ? { NODE_V8_COVERAGE } : {}, // Node passes it to child processes too.
    // Nothing writes to these, and piping them would add listeners to the daemon's own streams.
    stdout: true,
    stderr: true,
    resourceLimits: RESOURCE_LIMITS,
  })
}
