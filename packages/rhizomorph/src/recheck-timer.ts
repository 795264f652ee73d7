import type { Clock } from '@mycelium/interface'

/** How often the peers of channels are checked again, since their authorization can end. */
const RECHECK_MS = 5_000

/**
 * Returns a function that starts the timer, unless it runs. The timer calls `check` until that
 * returns false or `signal` aborts.
 */
export function createRecheckTimer(
  clock: Clock,
  signal: AbortSignal,
  check: () => boolean,
): () => void {
  let cancel: (() => void) | undefined
  signal.addEventListener('abort', () => cancel?.())
  return function start(): void {
    if (signal.aborted) return
    cancel ??= clock.schedule(clock.now() + RECHECK_MS, () => {
      cancel = undefined
      if (check()) start()
    })
  }
}
