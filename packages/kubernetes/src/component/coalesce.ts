/** The debounce delay. Changes come in bursts, and each update goes over all objects. */
const GATHER_MS = 50

/**
 * Returns a function that schedules `look`. Calls made until it runs are merged. It never runs
 * after an abort.
 */
export function coalesce(signal: AbortSignal, look: () => void): () => void {
  let timer: NodeJS.Timeout | undefined
  return () => {
    timer ??= setTimeout(() => {
      timer = undefined
      if (!signal.aborted) look()
    }, GATHER_MS)
  }
}
