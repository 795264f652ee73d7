/**
 * The system clocks and random source, which factories use by default, and ways to wait and retry.
 *
 * @packageDocumentation
 */
import { randomBytes, randomInt } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { Clock, Random } from './base.ts'
import { createSystemClock } from './system-clock.ts'

export { Alarm } from './alarm.ts'
export { moveToBackground } from './background-process.ts'
export { findProgram, missingPrograms, programDirectories } from './find-program.ts'
export { guestNice } from './guest-nice.ts'
export { PendingRequests } from './pending-requests.ts'
export { createClockOver, createSystemClock, createUptimeClock } from './system-clock.ts'
export { readThreadTimes, type ThreadTimes } from './thread-times.ts'

/** The maximum bound of `Random.below`. */
const BOUND_MAX: number = 2 ** 32

/** Creates a random source from the system's CSPRNG. `fork` ignores its name. */
export function createSystemRandom(): Random {
  const random: Random = {
    bytes: (length) => Uint8Array.from(randomBytes(length)),
    below(bound) {
      if (!Number.isInteger(bound) || bound < 1 || bound > BOUND_MAX) {
        throw new RangeError(`bound must be an integer in 1..2^32, got ${bound}`)
      }
      return randomInt(bound)
    },
    fork: () => random,
  }
  return random
}

type WithClock<Deps> = Deps & { readonly clock: Clock }
type WithClockAndRandom<Deps> = WithClock<Deps> & { readonly random: Random }

/** Returns `deps` if it has a clock, or else a copy with one. */
export function withClock<Deps extends { readonly clock?: Clock }>(
  deps: Deps,
  createClock: () => Clock = createSystemClock,
): WithClock<Deps> {
  return deps.clock === undefined ? { ...deps, clock: createClock() } : (deps as WithClock<Deps>)
}

/** Like {@link withClock}, but also adds a random source. */
export function withClockAndRandom<
  Deps extends { readonly clock?: Clock; readonly random?: Random },
>(deps: Deps, createClock?: () => Clock): WithClockAndRandom<Deps> {
  const timed = withClock(deps, createClock)
  if (timed.random !== undefined) return timed as WithClockAndRandom<Deps>
  return { ...timed, random: createSystemRandom() }
}

/** Resolves after `ms`, or when `signal` aborts. */
export async function pause(
  ms: number,
  signal: AbortSignal,
  clock: Clock = createSystemClock(),
): Promise<void> {
  if (signal.aborted) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const cancel = clock.schedule(clock.now() + ms, resolve)
  using _ = addAbortListener(signal, () => {
    cancel()
    resolve()
  })
  await promise
}

/** Resolves with the result of `work`, or with undefined if it fails or takes longer than `ms`. */
export async function settleWithin<Result>(
  ms: number,
  work: Promise<Result>,
  clock: Clock = createSystemClock(),
): Promise<Result | undefined> {
  const { promise, resolve } = Promise.withResolvers<Result | undefined>()
  const giveUp = (): void => resolve(undefined)
  const cancel = clock.schedule(clock.now() + ms, giveUp)
  work.then(resolve, giveUp)
  return await promise.finally(cancel)
}

/** Says when {@link retry} repeats an attempt. Without limits it never gives up. */
export interface RetryInit {
  /** Returns true for the errors that another attempt may not meet. */
  readonly isTransient: (error: unknown) => boolean
  readonly triesMax?: number
  /** A failure is final once this time has passed since the first attempt began. */
  readonly msMax?: number
  /** The pause between attempts. There is none by default. */
  readonly pauseMs?: number
  /** It is checked before each attempt, and ends a pause. */
  readonly signal?: AbortSignal | undefined
  readonly clock?: Clock
}

/** Repeats `attempt` while its errors are transient. Rejects with the last one. */
export async function retry<Result>(
  init: RetryInit,
  attempt: () => Promise<Result> | Result,
): Promise<Result> {
  const { isTransient, triesMax = Infinity, msMax = Infinity, pauseMs } = init
  const { signal = new AbortController().signal, clock = createSystemClock() } = init
  const endsAt = clock.now() + msMax
  for (let tries = 1; ; tries++) {
    signal.throwIfAborted()
    try {
      return await attempt()
    } catch (error) {
      if (!isTransient(error) || tries >= triesMax || clock.now() >= endsAt) throw error
    }
    if (pauseMs !== undefined) await pause(pauseMs, signal, clock)
  }
}

/** The time limit of {@link withTimeout}. */
export interface TimeoutInit {
  readonly clock: Clock
  readonly ms: number
  /** This signal aborts the work before the time is up. */
  readonly signal?: AbortSignal
  /** Creates the abort reason from the text `no answer in N ms`. The default is an `Error`. */
  readonly createError?: (message: string) => Error
}

/**
 * Runs `work` with a signal that aborts after `ms`, or earlier with `signal`. The call settles
 * when `work` does, so `work` must observe its signal.
 */
export async function withTimeout<Result>(
  { clock, ms, signal, createError = (message) => new Error(message) }: TimeoutInit,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const timeout = new AbortController()
  const cancel = clock.schedule(clock.now() + ms, () => {
    timeout.abort(createError(`no answer in ${ms} ms`))
  })
  try {
    return await work(signal ? AbortSignal.any([signal, timeout.signal]) : timeout.signal)
  } finally {
    cancel()
  }
}

/** Calls {@link withTimeout} with the system clock. */
export function within<Result>(
  ms: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  return withTimeout({ clock: createSystemClock(), ms, signal }, work)
}

/** Stops waiting for `work` when `signal` aborts, or if it has aborted. The work itself goes on. */
export async function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal | undefined,
): Promise<Result> {
  const aborted = Promise.withResolvers<never>()
  const abort = (): void => aborted.reject(signal?.reason)
  if (signal?.aborted) abort()
  using _ = signal && addAbortListener(signal, abort)
  return await Promise.race([aborted.promise, work])
}
