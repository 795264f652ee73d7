import type { Clock, FencingLease, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import { RELEASE_MS_MAX } from './constants.ts'

/**
 * Releases `lease`, whose guest is surely gone, so that the next need not wait until it has run
 * out. Never rejects: one that is lost, or cannot be given back in {@link RELEASE_MS_MAX}, does
 * run out.
 */
export async function giveBack(lease: FencingLease, clock: Clock): Promise<void> {
  const limit = { clock, ms: RELEASE_MS_MAX }
  await withTimeout(limit, (signal) => lease.release({ signal })).catch(() => {})
}

/** Transfers `lease` to the holder `to`. Like {@link giveBack}, it is bounded and never rejects. */
export async function handOver(lease: FencingLease, to: NodeId, clock: Clock): Promise<void> {
  const limit = { clock, ms: RELEASE_MS_MAX }
  await withTimeout(limit, (signal) => lease.transfer(to, { signal })).catch(() => {})
}
