import type { AbortOptions, Clock, FencingLease } from '@mycelium/interface'
import { RELEASE_MS_MAX } from './constants.ts'

/**
 * Releases the lease of a guest that is known to be gone, so that the next host need not wait for
 * it to expire. Never rejects: if the release fails or exceeds {@link RELEASE_MS_MAX}, the lease
 * expires.
 */
export async function giveBack(lease: FencingLease, clock: Clock): Promise<void> {
  await within(clock, RELEASE_MS_MAX, (options) => lease.release(options))
}

/** Aborts `work` after `ms`. Never rejects, whatever becomes of it. */
export async function within(
  clock: Clock,
  ms: number,
  work: (options: AbortOptions) => Promise<unknown>,
): Promise<void> {
  const tooLong = new AbortController()
  const cancel = clock.schedule(clock.now() + ms, () => {
    tooLong.abort()
  })
  await work({ signal: tooLong.signal }).catch(() => {})
  cancel()
}
