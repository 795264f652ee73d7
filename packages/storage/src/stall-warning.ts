/**
 * Warns when the event loop stands still while it serves NBD. A synchronous call that waits for the
 * volume, such as one of `node:sqlite` on its mounted file system, never returns. Only another
 * thread can report that, and only by writing to the descriptor itself.
 */
import { Worker } from 'node:worker_threads'
import type { Logger } from '@mycelium/interface'
import { embed } from '@mycelium/interface/embed'

const PROGRAM = embed('./stall-main.ts', import.meta.url)

/** Starts the thread, which does not keep the process alive. Returns a function that ends it. */
export function warnOfStalls(logger: Logger | undefined): () => void {
  const unanswered = new Int32Array(new SharedArrayBuffer(4))
  const failed = (error: unknown): void =>
    logger?.log('warn', 'storage:unwatched', { error: String(error) })
  try {
    const worker = new Worker(PROGRAM, {
      eval: true,
      workerData: unanswered,
      execArgv: [],
      env: {},
    })
    worker.on('message', () => Atomics.store(unanswered, 0, 0)).on('error', failed)
    worker.unref()
    return () => void worker.terminate()
  } catch (error) {
    failed(error)
    return () => {}
  }
}
