/**
 * Creates and checks claims, the handshake messages in which each side presents its certificate.
 */
import { FOUNDATION_FACTS_MAX, FOUNDATION_FRAME_BYTES, RENEWAL_GRACE_S } from '../constants.ts'
import { isAdmitted, scoreOf as scoreOfFactors } from './authentication.ts'
import { decodeCertificate, isRenewableEarly } from './certificate.ts'
import { decodeEnvelope, signedBytes } from './envelope.ts'
import { foundationsFor } from './foundations.ts'
import type { HandshakeDeps, HandshakeInit, OwnMembership, ProvenPeer } from './handshake.ts'
import type { Claim, Foundations, HandshakeMode } from './messages.ts'
import { nodeIdOf } from './ids.ts'
import type { Certificate, RefusalReason, UnixSeconds } from './model.ts'
import { claimBody, keyChainHash } from './transcript.ts'
import type { HandshakeRole } from './transcript.ts'

/** Returns the messages with the facts that support this node's certificate. */
export function makeFoundations(membership: OwnMembership): readonly Foundations[] {
  return packFacts(membership.foundations())
}

/**
 * Returns the messages that prove to a peer that it is revoked. Its claim must have been refused
 * for that reason.
 */
export function proveRevocation({ state }: OwnMembership, claim: Claim): readonly Foundations[] {
  const fact = state.revocationOf?.(decodeCertificate(decodeEnvelope(claim.certificate).body))
  if (fact === undefined) return []
  const needed = foundationsFor(fact, state.foundations)
  return packFacts([...needed.slice(0, FOUNDATION_FACTS_MAX - 1), fact])
}

/** Packs facts into as few messages as possible. */
function packFacts(all: readonly Uint8Array[]): readonly Foundations[] {
  const messages: Uint8Array[][] = []
  let room = 0
  for (const fact of all) {
    room -= fact.byteLength + 4
    if (room < 0) {
      messages.push([])
      room = FOUNDATION_FRAME_BYTES - fact.byteLength - 4
    }
    messages.at(-1)?.push(fact)
  }
  return messages.map((facts) => ({ kind: 'foundations', facts }))
}

/**
 * Adds the supporting facts that a peer sent, which this node may have missed.
 *
 * @param before - the number of facts that the peer has already sent
 * @returns the newly kept facts, or `undefined` if the peer sent too many
 */
export function takeFoundations(
  { facts }: Foundations,
  init: {
    readonly membership: OwnMembership
    readonly before: number
    readonly unix: UnixSeconds
  },
): readonly Uint8Array[] | undefined {
  if (init.before + facts.length > FOUNDATION_FACTS_MAX) return undefined
  return facts.flatMap((fact) => {
    if (init.membership.state.noteRevocation?.(fact)) return []
    const verdict = init.membership.state.add(fact, init.unix)
    return 'released' in verdict ? [fact, ...verdict.released] : []
  })
}

/** Creates this side's claim. It is sent only after the peer has proved the isolation key. */
export function makeClaim(
  { crypto, signer }: HandshakeDeps,
  {
    membership,
    role,
    transcript,
  }: { membership: OwnMembership; role: HandshakeRole; transcript: Uint8Array },
): Claim {
  const { state, certificate } = membership
  const rotations = state.rotations.length
  const chain = keyChainHash(crypto, state.rotations, rotations)
  const body = claimBody(crypto, {
    role,
    transcript,
    network: state.network,
    genesisHash: state.genesisHash,
    rotations,
    chain,
    certificate,
  })
  return {
    kind: 'claim',
    genesis: state.genesisHash,
    rotations,
    chain,
    certificate,
    signature: signer.sign(signedBytes('handshake', body)),
  }
}

export interface ClaimCheck {
  readonly claim: Claim
  readonly membership: OwnMembership
  /** The role of the side that made the claim. */
  readonly role: HandshakeRole
  readonly transcript: Uint8Array
  readonly mode: HandshakeMode
  readonly unix: UnixSeconds
}

export type ClaimVerdict =
  | Pick<ProvenPeer, 'certificate' | 'envelope' | 'score' | 'isDegraded'>
  | { readonly refused: RefusalReason }

/** Checks a peer's claim. The first check that fails gives the refusal reason. */
export function checkClaim(
  deps: HandshakeDeps,
  init: HandshakeInit,
  check: ClaimCheck,
): ClaimVerdict {
  const { crypto } = deps
  const { claim, membership, unix } = check
  const { state } = membership
  if (!crypto.equal(claim.genesis, state.genesisHash)) return { refused: 'wrong-network' }
  if (!isChainCommon(deps, check)) return { refused: 'stale-key-chain' }
  const verdict = checkCertificate(init, check)
  if ('refused' in verdict) return verdict
  const body = claimBody(crypto, {
    role: check.role,
    transcript: check.transcript,
    network: state.network,
    genesisHash: claim.genesis,
    rotations: claim.rotations,
    chain: claim.chain,
    certificate: claim.certificate,
  })
  if (!crypto.verify(init.peer, signedBytes('handshake', body), claim.signature)) {
    return { refused: 'no-possession' }
  }
  const scored = scoreOf(deps, membership, init.peer)
  if ('refused' in scored) return scored
  return {
    certificate: verdict.certificate,
    envelope: claim.certificate,
    score: scored.score,
    isDegraded: verdict.isExpired && unix > verdict.certificate.notAfter,
  }
}

/** Scores a peer that has passed the cryptographic and network proofs. */
export function scoreOf(
  { trust }: HandshakeDeps,
  { state }: Pick<OwnMembership, 'state'>,
  peer: Uint8Array,
): { readonly score: number } | { readonly refused: 'distrusted' } {
  const node = nodeIdOf(peer)
  const factors = {
    crypto: true,
    network: true,
    history: trust.historyOf(node),
    consensus: trust.consensusOf(node),
  }
  return isAdmitted(factors, state.genesis.trust.admissionThreshold)
    ? { score: scoreOfFactors(factors) }
    : { refused: 'distrusted' }
}

/**
 * Returns true if the two key chains agree on their common prefix. A peer that missed rotations is
 * let in, subject to its certificate, and learns of them from the facts that follow.
 */
function isChainCommon({ crypto }: HandshakeDeps, { claim, membership }: ClaimCheck): boolean {
  const { rotations } = membership.state
  if (claim.rotations > rotations.length) return true
  return crypto.equal(claim.chain, keyChainHash(crypto, rotations, claim.rotations))
}

function checkCertificate(
  init: HandshakeInit,
  { claim, membership, mode, unix, role }: ClaimCheck,
):
  | { readonly certificate: Certificate; readonly isExpired: boolean }
  | { readonly refused: RefusalReason } {
  if (claim.certificate.byteLength === 0) return { refused: 'certificate-missing' }
  const { state } = membership
  const verdict = state.checkCertificate(claim.certificate, init.peer, unix)
  if ('certificate' in verdict) return { certificate: verdict.certificate, isExpired: false }
  const isRenewal = mode === 'renew' && role === 'initiator'
  if (verdict.refused === 'certificate-not-yet-valid' && isRenewal) {
    // The other checks pass now, and must also pass at the certificate's first valid second.
    const early = decodeCertificate(decodeEnvelope(claim.certificate).body)
    if (!isRenewableEarly(early, unix)) return verdict
    const then = state.checkCertificate(claim.certificate, init.peer, early.notBefore)
    return 'refused' in then ? then : { certificate: then.certificate, isExpired: false }
  }
  if (verdict.refused !== 'certificate-expired') return verdict
  if (!isRenewal && init.expired !== 'degrade') return verdict
  // The other checks must pass as of the certificate's last valid second. Its revocation is kept
  // only for the grace period, so an older certificate might have been revoked and forgotten.
  const { notAfter } = decodeCertificate(decodeEnvelope(claim.certificate).body)
  if (isRenewal && unix > notAfter + RENEWAL_GRACE_S) return verdict
  const before = state.checkCertificate(claim.certificate, init.peer, notAfter)
  return 'refused' in before ? before : { certificate: before.certificate, isExpired: true }
}
