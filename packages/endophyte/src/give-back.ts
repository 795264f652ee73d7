import type { Clock, FencingLease } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import { RELEASE_MS_MAX } from './constants.ts'

/**
 * Releases `lease`, whose guest is surely gone, so that the next need not wait until it has run
 * out. Never rejects: one that is lost, or cannot be given back in {@link RELEASE_MS_MAX}, does
 * run out.
 */
export async function giveBack(lease: FencingLease, clock: Clock): Promise<void> {
  await withTimeout({ clock, ms: RELEASE_MS_MAX }, (signal) => lease.release({ signal })).catch(
    () => {},
  )
}
