/** Whether a certificate makes its holder a member, by what is known of the network. */
import { DocumentError } from '../errors.ts'
import { areEqual } from '../wire.ts'
import { decodeCertificate, validityOf } from './certificate.ts'
import { decodeEnvelope, verifyEnvelope } from './envelope.ts'
import { allowsMember } from './quorum-policy.ts'
import type { Certificate, Crypto, RefusalReason, UnixSeconds } from './model.ts'
import type { MandatedState } from './network-state.ts'

interface CertificateContext {
  readonly crypto: Crypto
  readonly state: MandatedState
  /** Whether a key counts as a signer of a certificate that is dated so. */
  readonly mayCertify: (key: Uint8Array, at: UnixSeconds) => boolean
}

export function judgeCertificate(
  { crypto, state, mayCertify }: CertificateContext,
  envelope: Uint8Array,
  subject: Uint8Array,
  now: UnixSeconds,
): ReturnType<MandatedState['checkCertificate']> {
  try {
    const opened = decodeEnvelope(envelope)
    const certificate = decodeCertificate(opened.body)
    // What costs nothing first; nothing of it counts before the signatures are checked.
    if (certificate.network !== state.network) return { refused: 'wrong-network' }
    if (!areEqual(certificate.subject, subject)) return { refused: 'certificate-of-another' }
    const signers = verifyEnvelope(crypto, 'certificate', opened) ?? []
    const counted = signers.filter((key) => mayCertify(key, certificate.notBefore))
    if (counted.length < state.genesis.quorum.authorityThreshold) {
      return { refused: 'certificate-invalid' }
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
  if (!allowsMember(state, certificate)) return 'distrusted'
  // Its signers know of rotations that this member has not heard of. Under a mandate it hears of
  // them by a decision, which only the holders of such certificates can bring.
  if (epoch > state.rotations.length && !state.mandate) return 'stale-key-chain'
  const isOfOldKey = state.rotations
    .slice(epoch)
    .some(({ cause, overlapUntil }) => cause === 'emergency' && now > overlapUntil)
  if (isOfOldKey) return 'stale-key-chain'
  const validity = validityOf(certificate, now)
  return validity === 'valid' ? undefined : `certificate-${validity}`
}
