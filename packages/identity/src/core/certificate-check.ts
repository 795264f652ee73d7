/** What a certificate is checked against. */
import { DocumentError } from '../errors.ts'
import { areEqual } from '../wire.ts'
import {
  decodeCertificate,
  fullCertificatesSerial,
  isSclerotium,
  validityOf,
} from './certificate.ts'
import { decodeEnvelope, verifyEnvelope } from './envelope.ts'
import { allowsMember } from './quorum-policy.ts'
import type { Certificate, Crypto, RefusalReason, UnixSeconds } from './model.ts'
import type { MandatedState } from './network-state.ts'

interface CertificateContext {
  readonly crypto: Crypto
  readonly state: MandatedState
  /** Returns true if a key may sign a certificate with this date. */
  readonly mayCertify: (key: Uint8Array, at: UnixSeconds) => boolean
}

/** Checks whether a certificate makes `subject` a member at `now`. */
export function verifyCertificate(
  { crypto, state, mayCertify }: CertificateContext,
  envelope: Uint8Array,
  subject: Uint8Array,
  now: UnixSeconds,
): ReturnType<MandatedState['checkCertificate']> {
  try {
    const opened = decodeEnvelope(envelope)
    const certificate = decodeCertificate(opened.body)
    // The cheap checks go first. No field is trusted until the signatures are verified.
    if (certificate.network !== state.network) return { refused: 'wrong-network' }
    if (!areEqual(certificate.subject, subject)) return { refused: 'certificate-of-another' }
    const signers = verifyEnvelope(crypto, 'certificate', opened) ?? []
    const counted = signers.filter((key) => mayCertify(key, certificate.notBefore))
    if (counted.length < state.genesis.quorum.authorityThreshold) {
      // A compromised authority may have signed its own certificate. It must learn the true reason.
      return { refused: state.isNodeRevoked(subject) ? 'revoked' : 'certificate-invalid' }
    }
    const refused = refusalOf(state, certificate, now)
    return refused === undefined ? { certificate } : { refused }
  } catch (error) {
    if (error instanceof DocumentError) return { refused: 'certificate-invalid' }
    throw error
  }
}

function refusalOf(
  state: MandatedState,
  certificate: Certificate,
  now: UnixSeconds,
): RefusalReason | undefined {
  const { serial, subject, epoch } = certificate
  if (state.isCertificateRevoked(serial) || state.isNodeRevoked(subject)) return 'revoked'
  const isFull = isSclerotium(certificate.nodeType)
  if (isFull && state.isCertificateRevoked(fullCertificatesSerial(subject))) return 'revoked'
  if (!allowsMember(state, certificate)) return 'distrusted'
  // The signers know of rotations that this member does not. Under a mandate this is accepted:
  // rotations arrive as decisions, which only the holders of such certificates can deliver.
  if (epoch > state.rotations.length && !state.mandate) return 'stale-key-chain'
  const isOfOldKey = state.rotations
    .slice(epoch)
    .some(({ cause, overlapUntil }) => cause === 'emergency' && now > overlapUntil)
  if (isOfOldKey) return 'stale-key-chain'
  const validity = validityOf(certificate, now)
  return validity === 'valid' ? undefined : `certificate-${validity}`
}
