import type { Clock, Random } from '@mycelium/interface'
import {
  CERTIFICATE_LIFETIME_S,
  KEY_BYTES,
  RENEWAL_GRACE_S,
  ROTATION_OVERLAP_S,
  SERIAL_BYTES,
} from './constants.ts'
import { encodeCertificate } from './core/certificate.ts'
import { encodeEnvelope, signEnvelope } from './core/envelope.ts'
import { encodeFact, isCoSigned } from './core/facts.ts'
import { encodeKeyRotation } from './core/key-chain.ts'
import { allowsFact } from './core/quorum-policy.ts'
import type {
  Certificate,
  Crypto,
  Envelope,
  KeyRotation,
  RevocationReason,
  Signer,
  Statement,
  UnixSeconds,
} from './core/model.ts'
import type { CoSignedDocument } from './core/service-messages.ts'
import { createSigner } from './crypto.ts'
import { NotAuthorityError, NotMemberError, UndecidedError } from './errors.ts'
import { unixSecondsOf } from './handshake-run.ts'
import type { MemberRecords, NetworkRecords } from './network-records.ts'
import { areEqual } from './wire.ts'

/**
 * Collects signatures from other authorities until there are `needed`.
 * @throws {ThresholdError}
 */
export type CoSigner = (
  document: CoSignedDocument,
  envelope: Envelope,
  needed: number,
) => Promise<Envelope>

export interface AuthorityDeps {
  readonly records: NetworkRecords
  readonly clock: Clock
  readonly random: Random
  readonly crypto: Crypto
  readonly coSign: CoSigner
  /** Called with new facts once they are durable and applied, to send them to all members. */
  made(envelopes: readonly Uint8Array[]): void
}

/** The fields of a certificate that the requester chooses. */
export type CertificateRequest = Pick<
  Certificate,
  'subject' | 'nodeType' | 'roles' | 'capabilities'
>

/** Issues and signs certificates and facts. Calls must not overlap, because facts are numbered. */
export class Authority {
  readonly #deps: AuthorityDeps

  constructor(deps: AuthorityDeps) {
    this.#deps = deps
  }

  /** True if this node is currently an authority. */
  get isAuthority(): boolean {
    const { records } = this.#deps
    const own = records.signer.publicKey
    return records.member?.state.authorities.some((key) => areEqual(key, own)) ?? false
  }

  /** Issues a certificate that is valid for 7 days from now, and returns its envelope. */
  async certify(request: CertificateRequest): Promise<Uint8Array> {
    const { state } = this.#member()
    const notBefore = this.#now()
    const body = encodeCertificate({
      ...request,
      network: state.network,
      notBefore,
      notAfter: notBefore + CERTIFICATE_LIFETIME_S,
      serial: this.#deps.random.bytes(SERIAL_BYTES),
      epoch: state.rotations.length,
    })
    return this.#sign('certificate', body)
  }

  /** Issues a fact: stores it durably, applies it, then publishes it. */
  async issueFact(statement: Statement, init: { expiresAt?: UnixSeconds } = {}): Promise<void> {
    const { records } = this.#deps
    const { state } = this.#member()
    this.#checkAllowed(statement)
    const issuer = records.signer.publicKey
    const body = encodeFact({
      network: state.network,
      issuer,
      number: state.lastNumberOf(issuer) + 1,
      at: this.#timeOf(statement),
      statement,
      ...init,
    })
    const isShared = isCoSigned(statement)
    const envelope = isShared ? await this.#sign('fact', body) : this.#signAlone('fact', body)
    await records.appendFacts([envelope])
    const verdict = state.add(envelope, this.#now())
    if ('released' in verdict) {
      if (verdict.released.length > 0) await records.appendFacts(verdict.released)
      this.#deps.made([envelope, ...verdict.released])
    }
    if (verdict.verdict !== 'added') {
      const why = verdict.verdict === 'refused' ? `: ${verdict.why}` : ''
      throw new Error(`a fact of this authority does not count (${verdict.verdict}${why})`)
    }
  }

  /** Revokes a certificate. Its holder may get another one. */
  revokeCertificate(serial: Uint8Array, reason: RevocationReason): Promise<void> {
    // Keep the fact for as long as the certificate could be used for a renewal.
    const expiresAt = this.#now() + CERTIFICATE_LIFETIME_S + RENEWAL_GRACE_S
    return this.issueFact({ kind: 'certificate-revoked', serial, reason }, { expiresAt })
  }

  /** Revokes a node permanently. `compromised` also rotates the isolation key. */
  async revokeNode(node: Uint8Array, reason: RevocationReason): Promise<void> {
    const { state } = this.#member()
    await this.issueFact({ kind: 'node-revoked', node, reason })
    if (reason === 'compromised') await this.rotateIsolationKey()
    if (state.authorities.some((key) => areEqual(key, node))) {
      await this.removeAuthority(node, state.lastNumberOf(node))
    }
  }

  /** Like {@link revokeNode}, but for a quorum decision. Skips facts that are already in effect. */
  async exclude(node: Uint8Array, lastNumber: number): Promise<void> {
    const { state } = this.#member()
    if (!state.isNodeRevoked(node))
      await this.issueFact({ kind: 'node-revoked', node, reason: 'removed' })
    if (state.authorities.some((key) => areEqual(key, node)))
      await this.removeAuthority(node, lastNumber)
  }

  /**
   * Moves a member to a new key: issues an equivalent certificate and transfers its role as an
   * authority. The old certificate stays valid until it expires, which gives the overlap.
   */
  async replaceNode(old: Certificate, newKey: Uint8Array): Promise<Uint8Array> {
    const { state } = this.#member()
    const { subject, nodeType, roles, capabilities } = old
    const certificate = await this.certify({ subject: newKey, nodeType, roles, capabilities })
    if (!state.authorities.some((key) => areEqual(key, subject))) return certificate
    await this.issueFact({ kind: 'authority-added', node: newKey })
    const isSelf = areEqual(subject, this.#deps.records.signer.publicKey)
    // An authority that removes itself must include the removal among its valid facts.
    await this.removeAuthority(subject, state.lastNumberOf(subject) + (isSelf ? 1 : 0))
    return certificate
  }

  removeAuthority(node: Uint8Array, lastNumber: number): Promise<void> {
    return this.issueFact({ kind: 'authority-removed', node, lastNumber })
  }

  /**
   * Rotates the isolation key. The fact carries only the hash, by which members request the key.
   */
  async rotateIsolationKey(key: Uint8Array = this.#deps.random.bytes(KEY_BYTES)): Promise<void> {
    const { records, crypto } = this.#deps
    const statement: Statement = {
      kind: 'isolation-rotated',
      isolationHash: crypto.sha256(key),
      overlapUntil: this.#now() + ROTATION_OVERLAP_S,
    }
    this.#checkAllowed(statement)
    // Store the key first: a fact whose key nobody has would lock everyone out.
    await records.addIsolationKeys([key])
    await this.issueFact({ ...statement, overlapUntil: this.#now() + ROTATION_OVERLAP_S })
  }

  /**
   * Rotates the network key. `scheduled` needs the old key on this node, and `emergency` needs a
   * threshold of authorities.
   */
  async rotateNetworkKey(
    cause: KeyRotation['cause'],
    newSeed: Uint8Array = this.#deps.random.bytes(KEY_BYTES),
  ): Promise<void> {
    const { records } = this.#deps
    const { state } = this.#member()
    const now = this.#now()
    const [oldKey] = state.networkKeys(now)
    if (oldKey === undefined) throw new Error('a network without a key')
    const next = createSigner(newSeed)
    const body = encodeKeyRotation({
      network: state.network,
      number: state.rotations.length + 1,
      oldKey,
      newKey: next.publicKey,
      at: now,
      overlapUntil: now + ROTATION_OVERLAP_S,
      cause,
    })
    const old = cause === 'scheduled' ? await this.networkSigner() : undefined
    // Without the old key, only an emergency rotation by the authorities is possible.
    if (cause === 'scheduled' && old === undefined) throw new NotAuthorityError()
    const rotation = old
      ? encodeEnvelope(signEnvelope({ kind: 'key-rotation', body, signers: [old, next] }))
      : await this.#sign('key-rotation', body, [next])
    this.#checkAllowed({ kind: 'key-rotated', rotation })
    await records.writeKey('network-key', newSeed)
    await this.issueFact({ kind: 'key-rotated', rotation })
  }

  /** Returns a signer for the current network key, or `undefined` if this node does not have it. */
  async networkSigner(): Promise<Signer | undefined> {
    const [present] = this.#member().state.networkKeys(this.#now())
    const seed = await this.#deps.records.readKey('network-key')
    const signer = seed === undefined ? undefined : createSigner(seed)
    return signer && present && areEqual(signer.publicKey, present) ? signer : undefined
  }

  #checkAllowed(statement: Statement): void {
    const issuer = this.#deps.records.signer.publicKey
    if (!allowsFact(this.#member().state.mandate, { statement, issuer })) throw new UndecidedError()
  }

  async #sign(
    document: CoSignedDocument,
    body: Uint8Array,
    others: readonly Signer[] = [],
  ): Promise<Uint8Array> {
    const { records, coSign } = this.#deps
    const needed = this.#member().state.genesis.quorum.authorityThreshold
    const signers = [records.signer, ...others]
    const envelope = signEnvelope({ kind: document, body, signers })
    const complete = needed === 1 ? envelope : await coSign(document, envelope, needed)
    return encodeEnvelope(complete)
  }

  #signAlone(kind: 'fact', body: Uint8Array): Uint8Array {
    return encodeEnvelope(signEnvelope({ kind, body, signers: [this.#deps.records.signer] }))
  }

  /** Returns a fact's timestamp. An isolation key rotation must be dated after the previous one. */
  #timeOf(statement: Statement): UnixSeconds {
    const now = this.#now()
    if (statement.kind !== 'isolation-rotated') return now
    return Math.max(now, this.#member().state.isolationRotatedAt + 1)
  }

  #member(): MemberRecords {
    const { member } = this.#deps.records
    if (member === undefined) throw new NotMemberError()
    if (!this.isAuthority) throw new NotAuthorityError()
    return member
  }

  #now(): UnixSeconds {
    return unixSecondsOf(this.#deps.clock)
  }
}
