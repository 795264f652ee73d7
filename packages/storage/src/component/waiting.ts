import type { Clock, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** How late a node acts on what it has heard. */
const LOOK_MS = 1_000

/** The signal of `work` aborts with the given one, or after `ms`. */
export async function within<Result>(
  ms: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(new Error(`no answer in ${ms} ms`)), ms)
  return await work(AbortSignal.any([signal, late.signal])).finally(() => clearTimeout(timer))
}

/** Does each work again a moment after it has ended or failed, until `signal` aborts. */
export async function repeat(
  {
    clock,
    logger,
    signal,
  }: { readonly clock: Clock; readonly logger: Logger; readonly signal: AbortSignal },
  works: readonly (() => Promise<void> | void)[],
): Promise<void> {
  const repeating = works.map(async (work) => {
    for (; !signal.aborted; await pause(LOOK_MS, signal, clock)) {
      try {
        await work()
      } catch (error) {
        logger.log('debug', 'volumes are looked at again', { error: String(error) })
      }
    }
  })
  await Promise.all(repeating)
}
