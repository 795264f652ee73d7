import { areEqual } from '../wire.ts'
import { isRenewableEarly, renewalDueAt, validityOf } from './certificate.ts'
import type { Certificate, UnixSeconds } from './model.ts'
import type { NetworkState } from './network-state.ts'

/** Returns true if a member's certificate should be renewed, because it is old or not yet valid. */
export function isRenewalDue(
  { own, state }: { readonly own: Certificate; readonly state: NetworkState },
  now: UnixSeconds,
): boolean {
  if (validityOf(own, now) !== 'not-yet-valid') return now >= renewalDueAt(own)
  if (state.isCertificateRevoked(own.serial)) return false
  // If the clock is wrong, a node that signs alone can issue another certificate once it is set.
  const signsAlone =
    state.genesis.quorum.authorityThreshold === 1 &&
    state.authorities.some((key) => areEqual(key, own.subject))
  return signsAlone || isRenewableEarly(own, now)
}
