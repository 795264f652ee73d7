import { setTimeout } from 'node:timers/promises'

/**
 * The polling interval is this share of the time waited so far, within these bounds. It is also the
 * resolution of measured times. Frequent polls would take CPU time from a booting guest.
 */
const PAUSE = { share: 0.02, msMin: 50, msMax: 500 } as const
/**
 * The interval is also at least this multiple of the time that the last poll took, up to a limit.
 * On a busy machine, polls would otherwise slow down the daemons that they wait for.
 */
const BACKOFF = { factor: 8, msMax: 250 } as const

/** A guarantee that a drill checks was violated. */
export class DrillFailedError extends Error {
  override get name(): string {
    return 'DrillFailedError'
  }
}

export interface UntilInit {
  readonly signal: AbortSignal
  readonly timeoutMs: number
  /** What is being waited for, worded for the error message. */
  readonly what: string
}

/**
 * Polls until `check` returns undefined instead of a reason to keep waiting, and resolves with the
 * milliseconds taken. On a timeout it rejects with {@link DrillFailedError}, which has the last
 * reason.
 */
export async function until(
  check: () => Promise<string | undefined>,
  { signal, timeoutMs, what }: UntilInit,
): Promise<number> {
  const startedAt = performance.now()
  for (;;) {
    const polledAt = performance.now()
    const missing = await check()
    const elapsedMs = performance.now() - startedAt
    if (missing === undefined) return Math.round(elapsedMs)
    signal.throwIfAborted()
    if (elapsedMs >= timeoutMs) {
      const seconds = (timeoutMs / 1_000).toFixed(0)
      throw new DrillFailedError(`${what} took more than ${seconds} s: ${missing}`)
    }
    const pauseMs = Math.min(Math.max(elapsedMs * PAUSE.share, PAUSE.msMin), PAUSE.msMax)
    const backoffMs = Math.min((performance.now() - polledAt) * BACKOFF.factor, BACKOFF.msMax)
    await setTimeout(Math.max(pauseMs, backoffMs), undefined, { signal })
  }
}

/** Runs `work` on all items, `atOnce` at a time. Rejects with the first error. */
export async function eachOf<T>(
  items: readonly T[],
  atOnce: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const left = [...items]
  const worker = async (): Promise<void> => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await work(item)
  }
  await Promise.all(Array.from({ length: Math.min(atOnce, items.length) }, worker))
}
