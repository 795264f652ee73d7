import {
  type AbortOptions,
  checkRange,
  type Clock,
  type FencingEpoch,
  type FencingLease,
  type FencingLeases,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkType, givenOptions, type Shape } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { LeaseClosedError, LeaseLostError } from '@mycelium/lease'
import { checkOwnLeaseName } from '@mycelium/lease/core'
import { LockTimeoutError } from '../errors.ts'
import { LockQueues } from './lock-queues.ts'

/** The default TTL. Renewed after a third of it, a lease survives several elections of 1 to 2 s. */
const LOCK_TTL_MS = 10_000
/** How long a close waits for aborted work and the release. It outlasts an election. */
const CLOSE_GRACE_MS = 3_000
/** The longest time of Node's timers. */
const WAIT_MS_MAX: number = 2 ** 31 - 1

/** The options of a lock. `signal` cancels the wait, and is passed on to the work. */
export interface LockOptions extends AbortOptions {
  /**
   * The TTL, 100 to 60_000 ms. A longer one tolerates longer outages; a shorter one frees a failed
   * holder's lock sooner. The lock is renewed, so the work may take any time.
   * @default 10_000
   */
  readonly ttlMs?: number
  /**
   * If false, the call rejects with `ERR_LEASE_HELD` while another holds the lock.
   * @default true
   */
  readonly wait?: boolean
  /**
   * The call rejects with `ERR_SPORES_LOCK_TIMEOUT` if it has not got the lock after this many ms.
   * Unlike `signal`, it has no effect on the work.
   * @default no limit
   */
  readonly waitMs?: number
}

export const LOCK_OPTIONS: Shape<LockOptions> = {
  ...ABORT_OPTIONS,
  ttlMs: 'number?',
  wait: 'boolean?',
  waitMs: 'number?',
}

export interface HeldLock {
  /** Aborts when the lease ends, the caller aborts, the store closes, or the work has settled. */
  readonly signal: AbortSignal
  /**
   * The fencing token, which is higher than that of every earlier holder. A paused process sees
   * `signal` too late, so the protected resource should reject a token lower than one it has seen.
   */
  readonly epoch: FencingEpoch
}

export type LockWork<T> = (lock: HeldLock) => T | PromiseLike<T>

/** One call of `lock` that has not settled. */
interface LockCall {
  /** Ends the wait or the work. */
  readonly ended: AbortController
  readonly settled: Promise<void>
  hasLease: boolean
}

/** The locks of one process. */
export class Locks {
  readonly #leases: FencingLeases
  readonly #clock: Clock
  readonly #queues = new LockQueues()
  readonly #calls = new Set<LockCall>()
  #isClosed = false

  constructor({ leases, clock }: { readonly leases: FencingLeases; readonly clock: Clock }) {
    this.#leases = leases
    this.#clock = clock
  }

  /** See `SimpleCalls.lock`. */
  async run<T>(name: string, work: LockWork<T>, given: LockOptions = {}): Promise<T> {
    checkType('name', name, 'string')
    checkType('work', work, 'function')
    checkOwnLeaseName(name)
    const options = givenOptions('lock', given, LOCK_OPTIONS)
    checkRange('waitMs', options.waitMs ?? 1, [1, WAIT_MS_MAX])
    options.signal?.throwIfAborted()
    if (this.#isClosed) throw new LeaseClosedError('lease client')
    const settled = Promise.withResolvers<void>()
    const call = { ended: new AbortController(), settled: settled.promise, hasLease: false }
    const signal = AbortSignal.any([call.ended.signal].concat(options.signal ?? []))
    this.#calls.add(call)
    try {
      const lease = await this.#acquire(name, call, { ...options, signal })
      call.hasLease = true
      return await hold(lease, work, { signal, ended: call.ended })
    } finally {
      this.#calls.delete(call)
      settled.resolve()
    }
  }

  async #acquire(
    name: string,
    call: LockCall,
    { ttlMs = LOCK_TTL_MS, wait = true, waitMs, signal }: LockOptions & Required<AbortOptions>,
  ): Promise<FencingLease> {
    const ask = (): Promise<FencingLease> =>
      this.#leases.acquire(name, { ttlMs, wait, record: new Uint8Array() }, { signal })
    const cancel =
      waitMs === undefined
        ? undefined
        : this.#clock.schedule(this.#clock.now() + waitMs, () => {
            call.ended.abort(new LockTimeoutError(name, waitMs))
          })
    try {
      return await (wait ? this.#queues.inTurn(name, signal, ask) : ask())
    } finally {
      cancel?.()
    }
  }

  /**
   * Ends all calls, and then runs `stop`, which stops the leases. Work that settles in time has its
   * lock released before, so that the next holder need not wait for the TTL.
   */
  async closeBefore(stop: () => Promise<void>, graceMs: number = CLOSE_GRACE_MS): Promise<void> {
    this.#isClosed = true
    const calls = [...this.#calls]
    for (const { ended } of calls) ended.abort(new LeaseClosedError('lease client'))
    if (calls.length === 0 || graceMs === 0) return await stop()
    const holders = calls.filter(({ hasLease }) => hasLease)
    const released = new AbortController()
    void Promise.all(holders.map(({ settled }) => settled)).then(() => released.abort())
    await pause(graceMs, released.signal, this.#clock)
    await stop()
  }
}

/** Runs the work, and releases the lease. `ended` is aborted earlier only by a close. */
async function hold<T>(
  lease: FencingLease,
  work: LockWork<T>,
  call: { readonly signal: AbortSignal; readonly ended: AbortController },
): Promise<T> {
  const signal = AbortSignal.any([lease.lost, call.signal])
  let outcome: { readonly value: T } | { readonly cause: unknown }
  try {
    signal.throwIfAborted()
    outcome = { value: await work({ signal, epoch: lease.epoch }) }
  } catch (cause) {
    outcome = { cause }
  }
  const isInterrupted = call.ended.signal.aborted
  call.ended.abort()
  const loss = (await release(lease)) ?? (isInterrupted ? 'abandoned' : undefined)
  if (loss !== undefined) {
    throw new LeaseLostError(lease.name, loss, 'cause' in outcome ? outcome : {})
  }
  if ('cause' in outcome) throw outcome.cause
  return outcome.value
}

/** Releases a lease. Returns how it was lost earlier, even if no timer has reported that yet. */
async function release(lease: FencingLease): Promise<string | undefined> {
  try {
    await lease.release()
    return undefined
  } catch (error) {
    const { code, loss = 'expired' } = error as { readonly code?: unknown; readonly loss?: string }
    // After any other error, the lease was held throughout the work and expires by itself.
    return code === 'ERR_LEASE_LOST' ? loss : undefined
  } finally {
    await lease[Symbol.asyncDispose]()
  }
}
