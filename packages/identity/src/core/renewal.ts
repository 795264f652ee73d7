import { RENEWAL_GRACE_S } from '../constants.ts'
import { areEqual } from '../wire.ts'
import { isRenewableEarly, renewalDueAt, validityOf } from './certificate.ts'
import { decodeEnvelope, verifyEnvelope } from './envelope.ts'
import type { Certificate, Crypto, UnixSeconds } from './model.ts'
import type { NetworkState } from './network-state.ts'

interface Member {
  readonly own: Certificate
  readonly state: NetworkState
}

/** Returns true if a member's certificate should be renewed, because it is old or not yet valid. */
export function isRenewalDue({ own, state }: Member, now: UnixSeconds): boolean {
  if (validityOf(own, now) !== 'not-yet-valid') return now >= renewalDueAt(own)
  if (state.isCertificateRevoked(own.serial)) return false
  // If the clock is wrong, a node that signs alone can issue another certificate once it is set.
  return signsAlone({ own, state }) || isRenewableEarly(own, now)
}

/** Returns true if a member needs a join token, because its certificate expired too long ago. */
export function isPastRenewal(member: Member, now: UnixSeconds): boolean {
  return now > member.own.notAfter + RENEWAL_GRACE_S && !signsAlone(member)
}

/** Returns true if a member could sign its own certificate, and has one that another has signed. */
export function canCertifyItselfInstead(
  crypto: Crypto,
  member: Member & { readonly certificate: Uint8Array },
): boolean {
  if (!signsAlone(member)) return false
  const signers = verifyEnvelope(crypto, 'certificate', decodeEnvelope(member.certificate)) ?? []
  return !signers.some((key) => areEqual(key, member.own.subject))
}

/** Returns true if a member can issue its own certificate. */
export function signsAlone({ own, state }: Member): boolean {
  return (
    state.genesis.quorum.authorityThreshold === 1 &&
    state.authorities.some((key) => areEqual(key, own.subject))
  )
}
