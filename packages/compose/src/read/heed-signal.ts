import { setImmediate } from 'node:timers/promises'

/**
 * Lets the process handle its signals between two long computations, and rejects after an abort.
 * It waits twice, because the event loop may run the first immediate without polling for events.
 */
export async function heedSignal(signal: AbortSignal | undefined): Promise<void> {
  await setImmediate()
  await setImmediate()
  signal?.throwIfAborted()
}
