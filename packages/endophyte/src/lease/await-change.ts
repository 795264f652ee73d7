import type { Clock, FencingLeases, LeaseView } from '@mycelium/interface'

/** Waits for a lease to change after `view`. Returns false if it does not, or `signal` aborts. */
export async function awaitChange(
  { leases, clock }: { readonly leases: FencingLeases; readonly clock: Clock },
  { name, version }: Pick<LeaseView, 'name' | 'version'>,
  { withinMs, signal }: { readonly withinMs: number; readonly signal: AbortSignal },
): Promise<boolean> {
  const waiting = new AbortController()
  const either = AbortSignal.any([signal, waiting.signal])
  const cancel = clock.schedule(clock.now() + withinMs, () => waiting.abort())
  try {
    for await (const view of leases.watch(name, { signal: either })) {
      if (view.version > version) return true
      if (view.holder === undefined) return false // without a holder it cannot change
    }
    return true // the lease client was stopped, which the next read reports
  } catch (error) {
    if (!either.aborted) throw error
  } finally {
    cancel()
  }
  return false
}
