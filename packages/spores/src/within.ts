import type { Clock } from '@mycelium/interface'

/** The signal of `work` aborts with the given one, or after `ms` with a `Late`. */
export async function within<T>(
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  { ms, Late }: { readonly ms: number; readonly Late: new (why: string) => Error },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController()
  const cancel = clock.schedule(clock.now() + ms, () => {
    late.abort(new Late(`no answer in ${ms} ms`))
  })
  try {
    return await work(AbortSignal.any([signal, late.signal]))
  } finally {
    cancel()
  }
}
