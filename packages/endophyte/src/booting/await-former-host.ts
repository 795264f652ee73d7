import type { LeaseView, MonotonicMs } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { TRANSIENT_REFUSALS } from '../core/lease/lease-request.ts'
import type { FormerHost } from './former-host.ts'
import type { BootingHostDeps } from './types.ts'

/** How long other hosts wait for the preferred host to acquire the lease. It may have failed. */
export const HEAD_START_MS = 10_000

type WaitingDeps = Pick<BootingHostDeps, 'leases' | 'clock'>

interface Wait {
  readonly view: LeaseView
  readonly former: FormerHost
  readonly ttlMs: number
  /** Returns when the wait ends, given the lease's expiry. That is infinite while it is held. */
  endOf(expiredAt: MonotonicMs): MonotonicMs
}

/**
 * Gives the former host time to renew a lease that has expired. A request in the grantor's queue
 * would be granted at the expiry itself, so this host waits without one. The wait ends at once if
 * the lease changes or is released, or if the former host is down.
 */
export async function awaitFormerHost(
  deps: WaitingDeps,
  wait: Wait,
  ending: AbortSignal,
): Promise<void> {
  const { former, view } = wait
  if (former.isDown) return
  const over = new AbortController()
  const signal = AbortSignal.any([ending, over.signal])
  try {
    await Promise.race([
      new Promise<void>((resolve) => (former.onDown = resolve)),
      untilChanged(deps, view, signal),
      untilTimeIsUp(deps, wait, signal),
    ])
  } finally {
    over.abort()
  }
}

/** Unlike a read, a watch names the holder of an expired lease. */
async function untilChanged(
  { leases }: WaitingDeps,
  { name, version }: LeaseView,
  signal: AbortSignal,
): Promise<void> {
  for await (const view of leases.watch(name, { signal })) {
    if (view.version > version || (view.version === version && view.holder === undefined)) return
  }
}

/** This polls, because neither an expiry nor a late renewal causes an event. */
async function untilTimeIsUp(
  { leases, clock }: WaitingDeps,
  { view, ttlMs, endOf }: Wait,
  signal: AbortSignal,
): Promise<void> {
  let expiredAt: MonotonicMs = Infinity
  for (;;) {
    const isExpired = await leases.read(view.name, { signal }).then(
      ({ holder }) => holder === undefined,
      (error: Error & { readonly code?: string }) => {
        // Without a grantor, the former host cannot renew either.
        if (TRANSIENT_REFUSALS.has(error.code)) return false
        throw error
      },
    )
    expiredAt = isExpired ? Math.min(expiredAt, clock.now()) : Infinity
    const leftMs = endOf(expiredAt) - clock.now()
    if (leftMs <= 0) return
    // A renewed lease reads as held for a whole TTL, so no renewal is missed.
    await pause(Math.min(ttlMs / 2, leftMs), signal, clock)
  }
}
