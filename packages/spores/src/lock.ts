import type { AbortOptions, FencingEpoch, FencingLease, FencingLeases } from '@mycelium/interface'

/** Renewed at a third of it, a lease outlives several elections of 1 to 2 s. */
const LOCK_TTL_MS = 10_000

/** `signal` ends the waiting, and is handed on to the work. */
export interface LockOptions extends AbortOptions {
  /**
   * 100..60_000 ms. Longer bears longer outages; shorter frees the lock of a dead holder sooner.
   * @default 10_000
   */
  readonly ttlMs?: number
  /** False: rejects `ERR_LEASE_HELD` while another holds it. @default true */
  readonly wait?: boolean
}

export interface HeldLock {
  /** Aborts when the lease ends, the caller aborts, or the work has settled. */
  readonly signal: AbortSignal
  /**
   * The fencing token: above that of every holder before. A process that was paused hears of
   * `signal` too late, so what the lock protects should refuse a lower one than it has seen.
   */
  readonly epoch: FencingEpoch
}

export type LockWork<T> = (lock: HeldLock) => T | PromiseLike<T>

/** See `SimpleCalls.lock`. */
export async function withLock<T>(
  leases: FencingLeases,
  name: string,
  work: LockWork<T>,
  { ttlMs = LOCK_TTL_MS, wait = true, ...options }: LockOptions = {},
): Promise<T> {
  if (typeof work !== 'function') throw new TypeError(`work must be a function, got ${typeof work}`)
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

/** Rejects if it was lost before, also where no timer has had the chance to say so. */
async function release(lease: FencingLease): Promise<void> {
  try {
    await lease.release()
  } catch (error) {
    // Otherwise it was held to the end of the work, and runs out by itself.
    if ((error as { readonly code?: unknown }).code === 'ERR_LEASE_LOST') throw error
  } finally {
    await lease[Symbol.asyncDispose]()
  }
}
