import type { AbortOptions, Clock, FencingLease, FencingLeases } from '@mycelium/interface'
import { createSystemClock, withTimeout } from '@mycelium/interface/system'
import { codeOf } from '../errors.ts'

/** How long others wait after the holder's daemon has died. It outlasts an election. */
const TTL_MS = 15_000
const RELEASE_MS_MAX = 3_000
const NO_RECORD = new Uint8Array()

export interface LockDeps {
  readonly leases: Pick<FencingLeases, 'acquire'>
  /** @default the system's */
  readonly clock?: Clock
}

export interface LockOptions extends AbortOptions {
  /**
   * How long the lock outlasts a holder that dies or is cut off.
   * @default 15_000
   */
  readonly ttlMs?: number
  /**
   * If false, it rejects with `ERR_LEASE_HELD` while another holds the lock.
   * @default true
   */
  readonly wait?: boolean
  /** Is called once if it has to wait for another holder. */
  readonly onWait?: () => void
}

/** A lease that one node of the network holds at a time. Disposing of it releases it. */
export interface Lock extends AsyncDisposable, Pick<FencingLease, 'epoch' | 'lost' | 'update'> {
  /** Aborts when the lock is lost, or with the `signal` of its options. Work must then stop. */
  readonly signal: AbortSignal
}

/**
 * Takes the lock of this name. Use it with `await using`, and give its `signal` to the work.
 * Rejects as `FencingLeases.acquire` does.
 */
export async function acquireLock(
  { leases, clock = createSystemClock() }: LockDeps,
  name: string,
  { ttlMs = TTL_MS, wait = true, onWait, signal }: LockOptions = {},
): Promise<Lock> {
  const acquire = (wait: boolean): Promise<FencingLease> =>
    leases.acquire(name, { ttlMs, record: NO_RECORD, wait }, signal ? { signal } : {})
  const lease = await acquire(wait && !onWait).catch((error: unknown) => {
    if (!wait || !onWait || codeOf(error) !== 'ERR_LEASE_HELD') throw error
    onWait()
    return acquire(true)
  })
  let hasRecord = false
  const release = async (signal: AbortSignal): Promise<void> => {
    // The grantor forgets a lease only if it is released without a record.
    if (hasRecord) await lease.update(NO_RECORD, { signal })
    await lease.release({ signal })
  }
  return {
    epoch: lease.epoch,
    lost: lease.lost,
    signal: signal ? AbortSignal.any([signal, lease.lost]) : lease.lost,
    update: (record, options) => ((hasRecord = true), lease.update(record, options)),
    [Symbol.asyncDispose]: async () => {
      // If the release fails, the lease expires.
      await withTimeout({ clock, ms: RELEASE_MS_MAX }, release).catch(() => {})
      await lease[Symbol.asyncDispose]()
    },
  }
}
