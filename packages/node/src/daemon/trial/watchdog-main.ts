/** A thread that ends a try's process even if its main thread hangs and its parent is gone. */
import { workerData } from 'node:worker_threads'

setTimeout(() => process.kill(process.pid, 'SIGKILL'), workerData as number)
