/** Leaves one TAP interface open in a terminated worker, and one at process exit. */
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { openTap } from '../../src/index.ts'

openTap({ name: isMainThread ? 'main' : 'worker', address: '10.9.8.1/24' })
if (isMainThread) {
  const worker = new Worker(import.meta.filename)
  await once(worker, 'message')
  const before = Object.keys(networkInterfaces())
  await worker.terminate()
  console.log(JSON.stringify([before, Object.keys(networkInterfaces())]))
  process.exit(7)
}
parentPort?.postMessage('open')
