import { once } from 'node:events'

/**
 * Returns a signal that aborts with `signal`, or when the IPC channel to the parent closes.
 *
 * @throws {TypeError} if this process has no IPC channel
 */
export function untilParentGone(signal: AbortSignal): AbortSignal {
  if (process.send === undefined) throw new TypeError('this role needs a parent that commands it')
  const gone = new AbortController()
  process.once('disconnect', () => {
    gone.abort(new Error('the parent process is gone'))
  })
  return AbortSignal.any([signal, gone.signal])
}

/** Sends an event to the parent, unless it is gone. */
export function tellParent(event: object): void {
  if (process.connected) process.send?.(event, undefined, {}, () => {})
}

/** Resolves when `signal` aborts. */
export async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort')
}
