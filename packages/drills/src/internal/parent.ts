/**
 * Aborts when the parent process has gone, or wants this one to end: when its channel is closed, or
 * with `signal`.
 *
 * @throws {TypeError} nobody started this process with a channel
 */
export function untilParentGone(signal: AbortSignal): AbortSignal {
  if (process.send === undefined) throw new TypeError('this role needs a parent that commands it')
  const gone = new AbortController()
  process.once('disconnect', () => {
    gone.abort(new Error('the parent process is gone'))
  })
  return AbortSignal.any([signal, gone.signal])
}

/** What a parent that is gone would have heard matters no more. */
export function tellParent(event: object): void {
  if (process.connected) process.send?.(event, undefined, {}, () => {})
}

/** Resolves when `signal` aborts. */
export async function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
