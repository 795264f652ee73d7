/**
 * Warns when the event loop stands still while it serves NBD. A synchronous call that waits for the
 * volume, such as one of `node:sqlite` on its mounted file system, never returns. Only another
 * thread can report that, and only by writing to the descriptor itself.
 */
import { Worker } from 'node:worker_threads'
import type { Logger } from '@mycelium/interface'

/** The seconds of a stall before the warning. It is half of a volume's default TTL. */
const STALL_SECONDS = 5

const WARNING =
  `(node:${process.pid}) [MYCELIUM_MISUSE] Warning: the event loop that serves a volume over NBD ` +
  `has been blocked for ${STALL_SECONDS} s. A synchronous call on that volume, such as one of ` +
  'node:sqlite or fs.readFileSync, waits forever: make it in another process.\n'

/** The thread counts its unanswered messages and not the time, so SIGSTOP causes no warning. */
const PROGRAM = `
const { parentPort, workerData: { unanswered, limit, warning } } = require('node:worker_threads')
setInterval(() => {
  if (Atomics.add(unanswered, 0, 1) === limit) require('node:fs').writeSync(2, warning)
  parentPort.postMessage(0)
}, 1000)`

/** Starts the thread, which does not keep the process alive. Returns a function that ends it. */
export function warnOfStalls(logger: Logger | undefined): () => void {
  const unanswered = new Int32Array(new SharedArrayBuffer(4))
  const workerData = { unanswered, limit: STALL_SECONDS, warning: WARNING }
  const failed = (error: unknown): void =>
    logger?.log('warn', 'storage:unwatched', { error: String(error) })
  try {
    const worker = new Worker(PROGRAM, { eval: true, workerData, execArgv: [], env: {} })
    worker.on('message', () => Atomics.store(unanswered, 0, 0)).on('error', failed)
    worker.unref()
    return () => void worker.terminate()
  } catch (error) {
    failed(error)
    return () => {}
  }
}
