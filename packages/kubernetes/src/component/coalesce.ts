/** The debounce delay. Changes come in bursts, and each update goes over all objects. */
const DEBOUNCE_MS = 50

/**
 * Returns a function that schedules `callback`. Calls made until it runs are merged. It never runs
 * after an abort.
 */
export function coalesce(signal: AbortSignal, callback: () => void): () => void {
  let timer: NodeJS.Timeout | undefined
  return () => {
    timer ??= setTimeout(() => {
      timer = undefined
      if (!signal.aborted) callback()
    }, DEBOUNCE_MS)
  }
}
