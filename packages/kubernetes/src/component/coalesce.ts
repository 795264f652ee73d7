/** Changes come in bursts, and each look goes over all objects. */
const GATHER_MS = 50

/** What it returns has `look` called soon: once for all calls until then, never after an abort. */
export function coalesce(signal: AbortSignal, look: () => void): () => void {
  let timer: NodeJS.Timeout | undefined
  return () => {
    timer ??= setTimeout(() => {
      timer = undefined
      if (!signal.aborted) look()
    }, GATHER_MS)
  }
}
