import type { AbortOptions, FencingEpoch, FencingLease, FencingLeases } from '@mycelium/interface'
import { ABORT_OPTIONS, checkType, givenOptions, type Shape } from '@mycelium/interface/arguments'

/** The default TTL. Renewed after a third of it, a lease survives several elections of 1 to 2 s. */
const LOCK_TTL_MS = 10_000

/** The options of a lock. `signal` cancels the wait, and is passed on to the work. */
export interface LockOptions extends AbortOptions {
  /**
   * The TTL, 100 to 60_000 ms. A longer one tolerates longer outages; a shorter one frees a failed
   * holder's lock sooner.
   * @default 10_000
   */
  readonly ttlMs?: number
  /**
   * If false, the call rejects with `ERR_LEASE_HELD` while another holds the lock.
   * @default true
   */
  readonly wait?: boolean
}

export const LOCK_OPTIONS: Shape<LockOptions> = {
  ...ABORT_OPTIONS,
  ttlMs: 'number?',
  wait: 'boolean?',
}

export interface HeldLock {
  /** Aborts when the lease ends, the caller aborts, or the work has settled. */
  readonly signal: AbortSignal
  /**
   * The fencing token, which is higher than that of every earlier holder. A paused process sees
   * `signal` too late, so the protected resource should reject a token lower than one it has seen.
   */
  readonly epoch: FencingEpoch
}

export type LockWork<T> = (lock: HeldLock) => T | PromiseLike<T>

/** See `SimpleCalls.lock`. */
export async function withLock<T>(
  leases: FencingLeases,
  name: string,
  work: LockWork<T>,
  lockOptions: LockOptions = {},
): Promise<T> {
  checkType('name', name, 'string')
  checkType('work', work, 'function')
  const {
    ttlMs = LOCK_TTL_MS,
    wait = true,
    ...options
  } = givenOptions('lock', lockOptions, LOCK_OPTIONS)
  const lease = await leases.acquire(name, { ttlMs, wait, record: new Uint8Array() }, options)
  const settled = new AbortController()
  const signal = AbortSignal.any([lease.lost, settled.signal].concat(options.signal ?? []))
  try {
    signal.throwIfAborted()
    return await work({ signal, epoch: lease.epoch })
  } finally {
    settled.abort()
    await release(lease)
  }
}

/** Releases a lease. Rejects if it was lost earlier, even if no timer has reported that yet. */
async function release(lease: FencingLease): Promise<void> {
  try {
    await lease.release()
  } catch (error) {
    // After any other error, the lease was held throughout the work and expires by itself.
    if ((error as { readonly code?: unknown }).code === 'ERR_LEASE_LOST') throw error
  } finally {
    await lease[Symbol.asyncDispose]()
  }
}
