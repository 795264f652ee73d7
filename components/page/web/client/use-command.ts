/** Keeps the result of a command up to date while a part of the page shows it. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { call, type CommandName, type Input, type Result } from './commands.ts'

const INTERVAL_MS_DEFAULT = 5_000
const RETRY_MS = 2_000
/** How long a node may take before the last result is marked as old, or the interval if longer. */
const OVERDUE_MS = 10_000
/** The most results that are kept, so that a screen shows at once when it is opened again. */
const KEPT_MAX = 64
const REFRESH = 'mycelium-refresh'

export interface Query<Value> {
  /** The last result, and when it arrived. A later error does not remove it. */
  readonly data?: Value
  readonly at?: number
  readonly error?: Error | undefined
}

const kept = new Map<string, Query<unknown>>()

/** Makes all parts of the page ask again now. */
export function refresh(): void {
  document.dispatchEvent(new Event(REFRESH))
}

/** Resolves after a time, at a refresh or at an abort. A hidden tab waits until it is shown. */
export function untilDue(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const waiting = new AbortController()
    const check = (): void => {
      if (document.hidden && !signal.aborted) return
      clearTimeout(timer)
      waiting.abort()
      resolve()
    }
    const timer = setTimeout(check, ms)
    signal.addEventListener('abort', check, waiting)
    for (const type of [REFRESH, 'visibilitychange'])
      document.addEventListener(type, check, waiting)
  })
}

/** Runs `work` for as long as a part of the page is shown with this key. */
export function useWork(key: string, work: (signal: AbortSignal) => Promise<void>): void {
  useEffect(() => {
    const ended = new AbortController()
    void work(ended.signal)
    return () => ended.abort()
  }, [key])
}

/** Loads a value once when a part of the page is shown, and keeps it no longer than that. */
export function useOnce<Value>(load: (signal: AbortSignal) => Promise<Value>): Query<Value> {
  const [query, setQuery] = useState<Query<Value>>({})
  useWork('', (signal) =>
    load(signal).then(
      (data) => setQuery({ data }),
      (error: Error) => setQuery({ error }),
    ),
  )
  return query
}

/** True until the first result or the first error. */
export const isLoading = ({ data, error }: Query<unknown>): boolean => data === undefined && !error

/** @param input - false if there is nothing to ask, as for a person who lacks the role */
export function useCommand<Name extends CommandName>(
  name: Name,
  input: Input<Name> | false,
  intervalMs = INTERVAL_MS_DEFAULT,
): Query<Result<Name>> {
  const key = name + JSON.stringify(input)
  const [, setLast] = useState<Query<unknown>>()
  const keep = (query: Query<unknown>): void => {
    kept.delete(key)
    const [oldest = ''] = kept.set(key, query).keys()
    if (kept.size > KEPT_MAX) kept.delete(oldest)
    setLast(query)
  }
  // An old result must not pass for a current one when its screen is opened again.
  useMemo(() => Date.now() - (kept.get(key)?.at ?? 0) > 2 * intervalMs && kept.delete(key), [key])
  useWork(key, async (signal) => {
    while (input !== false && !signal.aborted) {
      const fail = (error: Error): Query<unknown> => ({ ...kept.get(key), error })
      const overdue = (): void => keep(fail(new Error('The answer is overdue.')))
      const late = setTimeout(overdue, Math.max(OVERDUE_MS, intervalMs))
      const query = await call(name, input, { signal }).then(
        (data): Query<unknown> => ({ data, at: Date.now() }),
        fail,
      )
      clearTimeout(late)
      if (signal.aborted) return
      keep(query)
      await untilDue(query.error ? RETRY_MS : intervalMs, signal)
    }
  })
  return (kept.get(key) ?? {}) as Query<Result<Name>>
}
