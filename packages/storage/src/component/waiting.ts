import { setTimeout } from 'node:timers/promises'
import type { Logger } from '@mycelium/interface'

/** How late a node acts on what it has heard. */
const LOOK_MS = 1_000

/** Resolves after `ms`, or when `signal` aborts. */
export const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  setTimeout(ms, undefined, { signal }).catch(() => {})

/** The signal of `work` aborts with the given one, or after `ms`. */
export async function within<Result>(
  ms: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const late = new AbortController()
  const timer = globalThis.setTimeout(() => late.abort(new Error(`no answer in ${ms} ms`)), ms)
  return await work(AbortSignal.any([signal, late.signal])).finally(() => clearTimeout(timer))
}

/** Does each work again a moment after it has ended or failed, until `signal` aborts. */
export async function repeat(
  { logger, signal }: { readonly logger: Logger; readonly signal: AbortSignal },
  works: readonly (() => Promise<void> | void)[],
): Promise<void> {
  const repeating = works.map(async (work) => {
    for (; !signal.aborted; await pause(LOOK_MS, signal)) {
      try {
        await work()
      } catch (error) {
        logger.log('debug', 'volumes are looked at again', { error: String(error) })
      }
    }
  })
  await Promise.all(repeating)
}
