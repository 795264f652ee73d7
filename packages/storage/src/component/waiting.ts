import type { Clock, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** How late a node acts on what it has heard. */
const POLL_INTERVAL_MS = 1_000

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
    for (; !signal.aborted; await pause(POLL_INTERVAL_MS, signal, clock)) {
      try {
        await work()
      } catch (error) {
        logger.log('debug', 'volumes are looked at again', { error: String(error) })
      }
    }
  })
  await Promise.all(repeating)
}

/** Stops waiting for `work` when `signal` aborts. The work itself goes on. */
export async function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const { promise, reject } = Promise.withResolvers<never>()
  const abort = (): void => reject(signal.reason)
  signal.addEventListener('abort', abort)
  return await Promise.race([work, promise]).finally(() =>
    signal.removeEventListener('abort', abort),
  )
}
