import type { Clock, FencingLease, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import { RELEASE_MS_MAX } from '../constants.ts'

/**
 * Releases the lease of a guest that is known to be gone, so that the next host need not wait for
 * it to expire. Never rejects: if the release fails or exceeds {@link RELEASE_MS_MAX}, the lease
 * expires.
 */
export async function releaseLease(lease: FencingLease, clock: Clock): Promise<void> {
  const limit = { clock, ms: RELEASE_MS_MAX }
  await withTimeout(limit, (signal) => lease.release({ signal })).catch(() => {})
}

/** Transfers `lease` to `to`. Like {@link releaseLease}, it is bounded and never rejects. */
export async function transferLease(lease: FencingLease, to: NodeId, clock: Clock): Promise<void> {
  const limit = { clock, ms: RELEASE_MS_MAX }
  await withTimeout(limit, (signal) => lease.transfer(to, { signal })).catch(() => {})
}
