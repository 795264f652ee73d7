import { ReconcileLoop, type ReconcileLoopDeps } from '@mycelium/component'

/** The time between passes. An idle pass reads only this node's memory. */
const IDLE_INTERVAL_MS = 2_000
const BUSY_INTERVAL_MS = 250

/** Returns the loop of a manager, or of a node's own part in a roll. */
export function loopOf(
  deps: ReconcileLoopDeps,
  name: string,
  part: { readonly isBusy: boolean },
  signal: AbortSignal,
): ReconcileLoop {
  const intervalMs = (): number => (part.isBusy ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS)
  return new ReconcileLoop(deps, { name, signal, intervalMs, failureLevel: 'debug' })
}
