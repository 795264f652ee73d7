/**
 * A worker thread that creates trackers of every tier and scans with them until it is terminated.
 * It reports `ready` once they work.
 */
import { parentPort } from 'node:worker_threads'
import { loadAddon, type NativeTracker } from '../../src/addon.ts'

const addon = loadAddon()
const trackers: NativeTracker[] = []
for (;;) {
  const memory = addon.createMemory(64 * addon.hostPageBytes, 'tracking-worker')
  const bytes = new Uint8Array(memory.arrayBuffer())
  for (const tier of ['async', 'sync', 'hash', 'shadow'] as const) {
    const tracker = await addon.openTracker(memory, { tier }).catch(() => undefined)
    if (tracker === undefined) continue // This tier is unavailable here.
    bytes.fill(trackers.length)
    void tracker.scan()
    trackers.push(tracker)
    if (trackers.length > 16) trackers.shift()?.close()
  }
  parentPort?.postMessage('ready')
}
