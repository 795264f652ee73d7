/** The thread of `warnOfStalls`. It counts unanswered messages, so SIGSTOP causes no warning. */
import { writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'

/** The seconds of a stall before the warning. It is half of a volume's default TTL. */
const STALL_SECONDS = 5

const WARNING =
  `(node:${process.pid}) [MYCELIUM_MISUSE] Warning: the event loop that serves a volume over NBD ` +
  `has been blocked for ${STALL_SECONDS} s. A synchronous call on that volume, such as one of ` +
  'node:sqlite or fs.readFileSync, waits forever: make it in another process.\n'

const unanswered = workerData as Int32Array
setInterval(() => {
  if (Atomics.add(unanswered, 0, 1) === STALL_SECONDS) writeSync(2, WARNING)
  parentPort?.postMessage(0)
}, 1000)
