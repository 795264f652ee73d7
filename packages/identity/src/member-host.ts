import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import type { Serial } from '@mycelium/interface/serial'
import type { Admission } from './admission.ts'
import type { Authority } from './authority.ts'
import type { HandshakeHost, HandshakePeer, Refusal } from './connection-encrypter.ts'
import { NONCE_BYTES } from './constants.ts'
import type { AuditSink } from './core/audit-entry.ts'
import { isRenewableEarly, validityOf } from './core/certificate.ts'
import { readCoSignRequest } from './core/co-sign.ts'
import { decodeEnvelope, signedBytes } from './core/envelope.ts'
import { decodeFact } from './core/facts.ts'
import type { Handshake, HandshakeInit, ProvenPeer } from './core/handshake.ts'
import { createInitiator } from './core/handshake-initiator.ts'
import { createResponder } from './core/handshake-responder.ts'
import { nodeIdOf } from './core/ids.ts'
import { nodeRotationBody } from './core/transcript.ts'
import type { Certificate, Crypto, RefusalReason, TrustSource } from './core/model.ts'
import type { ServiceMessage, ServiceRequest } from './core/service-messages.ts'
import { createAuthThrottle } from './core/auth-throttle.ts'
import type { PeerAddresses, Welcome } from './core/welcome.ts'
import { NotMemberError, ThresholdError } from './errors.ts'
import { unixSecondsOf } from './handshake-run.ts'
import type { HandshakeCallbacks } from './handshake-run.ts'
import { checkRejoinType, type Joining } from './joining.ts'
import type { KeyUpdate } from './key-update.ts'
import type { ServiceHost } from './membership-service.ts'
import type { MembershipEvents, MembershipInit, MemberSession } from './membership-types.ts'
import type { MemberRecords, NetworkRecords } from './network-records.ts'
import type { Session, Sessions } from './sessions.ts'
import { areEqual } from './wire.ts'

export interface MemberHostDeps {
  readonly records: NetworkRecords
  readonly clock: Clock
  readonly random: Random
  readonly crypto: Crypto
  readonly trust: TrustSource
  readonly logger: Logger
  readonly audit: AuditSink | undefined
  readonly serial: Serial
  readonly authority: Authority
  readonly admission: Admission
  readonly sessions: Sessions
  readonly versions: { readonly min: number; readonly max: number }
  readonly approve: NonNullable<MembershipInit['approve']>
  emit<Type extends keyof MembershipEvents>(type: Type, detail: MembershipEvents[Type]): void
  /** Returns member addresses that a new member could dial. */
  peers(): readonly PeerAddresses[]
  /** Forwards new facts to all members but their sender, and closes connections they revoke. */
  spread(envelopes: readonly Uint8Array[], from: NodeId | undefined): void
  sweep(): void
}

/** The refusal reasons that apply before a peer has proved the network. */
const UNAUTHENTICATED_REFUSALS: readonly RefusalReason[] = [
  'malformed',
  'timeout',
  'busy',
  'incompatible',
  'wrong-network',
  'token-unknown',
  'token-proof',
  'slowed',
]

/** How long a leaving node's connection stays open, so that it receives the response. */
const LEAVE_MS = 2_000

/**
 * The most peers remembered as having found our certificate not yet valid. One authority suffices.
 */
const OBJECTORS_MAX = 1_024

/** The node's side of handshakes and of requests from other members. */
export class MemberHost implements HandshakeHost, ServiceHost {
  joining: Joining | undefined
  readonly #deps: MemberHostDeps
  readonly #throttle = createAuthThrottle()
  /** The nodes that are leaving, each with the time until which its connection stays open. */
  readonly #leaving = new Map<NodeId, number>()
  /** The peers that refused our last dial because our certificate was not yet valid. */
  readonly #objectors = new Set<NodeId>()

  constructor(deps: MemberHostDeps) {
    this.#deps = deps
  }

  get node(): NodeId {
    return this.#deps.records.node
  }

  get publicKey(): Uint8Array {
    return this.#deps.records.signer.publicKey
  }

  get sessions(): Sessions {
    return this.#deps.sessions
  }

  initiator({ publicKey, startedAt }: HandshakePeer): Handshake {
    const { records } = this.#deps
    const init = this.#handshakeInit(publicKey, startedAt)
    const { member } = records
    const { joining } = this
    const isIssuer = joining?.token.issuers.some(({ node }) => node === nodeIdOf(publicKey))
    if (member !== undefined && (isIssuer !== true || joining?.isAdmitted)) {
      const isExpired = this.#unix() > member.own.notAfter
      // A peer must agree. If only our clock is behind, the certificate is good and a new one is
      // not.
      const isEarly =
        this.#objectors.delete(nodeIdOf(publicKey)) && isRenewableEarly(member.own, this.#unix())
      return createInitiator(this.#handshakeDeps(), {
        ...init,
        mode: isExpired || isEarly ? 'renew' : 'member',
        membership: { ...member, isolationKeys: (now) => records.dialKeys(member, now) },
      })
    }
    if (joining === undefined || isIssuer !== true) throw new NotMemberError()
    return createInitiator(this.#handshakeDeps(), { ...init, mode: 'join', token: joining.token })
  }

  responder({ publicKey, address, startedAt }: HandshakePeer): Handshake {
    const { records } = this.#deps
    return createResponder(this.#handshakeDeps(), {
      ...this.#handshakeInit(publicKey, startedAt),
      address,
      throttle: this.#throttle,
      tokenOf: (tokenId) => records.tokenOf(tokenId),
    })
  }

  /** Creates a handshake for re-authentication, where an expired certificate is tolerated. */
  handshake(peer: Uint8Array, { isInitiator }: { readonly isInitiator: boolean }): Handshake {
    const { records, clock } = this.#deps
    const { member } = records
    if (member === undefined) throw new NotMemberError()
    const init = { ...this.#handshakeInit(peer, clock.now()), expired: 'degrade' as const }
    return isInitiator
      ? createInitiator(this.#handshakeDeps(), { ...init, mode: 'member', membership: member })
      : createResponder(this.#handshakeDeps(), {
          ...init,
          address: 'connected',
          throttle: this.#throttle,
          tokenOf: () => undefined,
        })
  }

  callbacks(peer?: HandshakePeer): HandshakeCallbacks {
    const { serial, admission, logger } = this.#deps
    return {
      admit: (tokenId) =>
        serial
          .run(async () =>
            peer === undefined
              ? 'malformed'
              : admission.admit(tokenId, peer.publicKey, this.#deps.peers()),
          )
          .catch((error: unknown) => {
            logger.log('error', 'member:not-admitted', { why: String(error) })
            throw error
          }),
      renew: (certificate) => this.#renew(certificate),
      store: (welcome) =>
        this.#store(welcome).catch((error: Error) => {
          if (this.joining !== undefined) this.joining.storeError = error
          throw error
        }),
      learned: (envelopes) => this.#learned(envelopes, undefined),
    }
  }

  proven(peer: ProvenPeer, address: string): void {
    const session = this.sessions.prove(peer, address)
    const { audit, emit, records, logger } = this.#deps
    const { node } = session
    records.presented.note(node, peer.envelope, logger)
    const { nodeType } = peer.certificate
    if (peer.mode === 'join' && this.joining === undefined) {
      audit?.append({ event: 'member:admitted', node, address, detail: { nodeType } })
      emit('member:admitted', { node, nodeType })
    }
    audit?.append({ event: 'member:proven', node, address, detail: { score: peer.score } })
    emit('member:proven', describeSession(session))
  }

  refused({ publicKey, address, reason, isInbound, isByPeer }: Refusal): void {
    const { audit, emit, logger } = this.#deps
    const node: { node?: NodeId } = publicKey === undefined ? {} : { node: nodeIdOf(publicKey) }
    const isEarly = !isInbound && reason === 'certificate-not-yet-valid'
    // A node that rejoins also dials other members, which refuse it until it is admitted.
    const isOfIssuer = this.joining?.token.issuers.some((one) => one.node === node.node)
    if ((isByPeer || isEarly) && this.joining && isOfIssuer) this.joining.refused = reason
    if (isByPeer && isEarly && publicKey !== undefined && this.#objectors.size < OBJECTORS_MAX) {
      this.#objectors.add(nodeIdOf(publicKey))
    }
    const event = isByPeer ? 'member:refused-by-peer' : 'member:refused'
    const isStranger = isInbound && UNAUTHENTICATED_REFUSALS.includes(reason)
    audit?.append({ event, ...node, address, reason, ...(isStranger && { isStranger }) })
    logger.log('info', event, { ...node, address, reason })
    emit('member:refused', { reason, isByPeer, address, ...node })
  }

  verdictOf({ node, peer }: Session, isThorough = false): 'member' | 'degraded' | 'refused' {
    const { member } = this.#deps.records
    if (member === undefined) return 'refused'
    const { state } = member
    const { serial } = peer.certificate
    if (this.#deps.clock.now() < (this.#leaving.get(node) ?? 0)) return 'member'
    this.#leaving.delete(node)
    if (state.isNodeRevoked(peer.publicKey) || state.isCertificateRevoked(serial)) return 'refused'
    if (isThorough) {
      const verdict = state.checkCertificate(peer.envelope, peer.publicKey, this.#unix())
      if ('refused' in verdict && verdict.refused !== 'certificate-expired') return 'refused'
    }
    return validityOf(peer.certificate, this.#unix()) === 'expired' ? 'degraded' : 'member'
  }

  vector(): ReadonlyMap<string, number> {
    return this.#member().state.vector()
  }

  missing(vector: ReadonlyMap<string, number>, bytesMax: number): readonly Uint8Array[] {
    return this.#member().state.missing(vector, bytesMax)
  }

  /** @param from - the member that sent the facts. Absent if they came from shared storage */
  async takeFacts(envelopes: readonly Uint8Array[], from?: NodeId): Promise<void> {
    const { records, logger } = this.#deps
    const { state } = this.#member()
    const fresh: Uint8Array[] = []
    for (const envelope of envelopes) {
      const verdict = state.add(envelope, this.#unix())
      if ('released' in verdict) fresh.push(envelope, ...verdict.released)
      if (verdict.verdict === 'refused') {
        logger.log('warn', 'fact:refused', { from, why: verdict.why })
      }
    }
    if (fresh.length === 0) return
    // Apply first, so that a revocation does not wait for the disk. Peers resend it after a crash.
    this.kept(fresh, from)
    await records.appendFacts(fresh)
  }

  /** Stores verified keys, and then the facts that name them, so that no valid key is lacking. */
  async takeKeys({ isolationKeys, facts }: KeyUpdate): Promise<void> {
    await this.#deps.records.addIsolationKeys(isolationKeys)
    await this.takeFacts(facts)
  }

  #learned(envelopes: readonly Uint8Array[], from: NodeId | undefined): void {
    const { records, logger } = this.#deps
    this.kept(envelopes, from)
    records.appendFacts(envelopes).catch((error: unknown) => {
      logger.log('error', 'facts:not-stored', { why: String(error) })
    })
  }

  /** Reports and forwards newly kept facts, whether issued here or received. */
  kept(envelopes: readonly Uint8Array[], from?: NodeId): void {
    const { emit, audit, spread, records } = this.#deps
    for (const envelope of envelopes) {
      const { statement } = decodeFact(decodeEnvelope(envelope).body)
      emit('fact', { envelope, kind: statement.kind })
      const subject = 'node' in statement && { detail: { subject: nodeIdOf(statement.node) } }
      audit?.append({ event: `fact:${statement.kind}`, ...(from && { node: from }), ...subject })
      if (statement.kind === 'node-revoked') {
        // The fact may be kept only as evidence, without effect.
        if (records.member?.state.isNodeRevoked(statement.node) !== true) continue
        emit('member:revoked', { node: nodeIdOf(statement.node), reason: statement.reason })
      } else if (statement.kind === 'certificate-revoked') {
        const holder = this.sessions
          .all()
          .find(({ peer }) => areEqual(peer.certificate.serial, statement.serial))
        const node = holder === undefined ? {} : { node: holder.node }
        emit('member:revoked', { ...node, reason: statement.reason })
      }
    }
    spread(envelopes, from)
  }

  async answer(request: ServiceRequest, from: Session): Promise<ServiceMessage> {
    switch (request.kind) {
      case 'renew': {
        const answer = await this.#renew(from.peer.certificate)
        return typeof answer === 'string'
          ? { kind: 'denied', reason: answer }
          : { kind: 'certificate', envelope: answer.certificate }
      }
      case 'co-sign':
        return this.#coSign(request, from)
      case 'ask-isolation-key':
        return this.#isolationKey(request.hash, from)
      case 'rotate-node':
        return this.#replace(request, from)
      case 'leave':
        return this.#handleLeave(from)
      case 'sync':
      case 'facts':
        return { kind: 'denied', reason: 'malformed' }
    }
  }

  sweep(): void {
    this.#deps.sweep()
  }

  /** Issues a replacement for a certificate that the peer has proved to be its own. */
  #renew({ serial, subject, ...rest }: Certificate): Promise<Welcome | RefusalReason> {
    const { authority, audit, records, serial: queue } = this.#deps
    return queue.run(async () => {
      const { state } = this.#member()
      if (state.isNodeRevoked(subject) || state.isCertificateRevoked(serial)) return 'revoked'
      // What a replaced key signs may soon be invalid, so the peer should ask another authority.
      if (!authority.isAuthority || records.isReplaced) return 'certificate-expired'
      const { nodeType, roles, capabilities } = rest
      try {
        const certificate = await authority.certify({ subject, nodeType, roles, capabilities })
        audit?.append({ event: 'certificate:issued', node: nodeIdOf(subject) })
        return { certificate }
      } catch (error) {
        if (error instanceof ThresholdError) return 'certificate-expired'
        throw error
      }
    })
  }

  async #store({
    certificate,
    checked,
    network,
  }: Welcome & { checked: Certificate }): Promise<void> {
    const { records, emit, audit } = this.#deps
    if (network === undefined || records.member !== undefined) {
      if (network === undefined) await records.setCertificate(certificate)
      else await this.#deps.serial.run(() => this.#storeRejoin(certificate, checked, network))
      emit('certificate:renewed', { certificate: checked })
      return
    }
    const { genesis, isolationKeys, facts, peers } = network
    await records.begin({ genesis, certificate, isolationKeys, facts, peers })
    const { nodeType } = checked
    audit?.append({ event: 'member:joined', node: this.node, detail: { nodeType } })
    emit('member:admitted', { node: this.node, nodeType })
  }

  /** Adds a welcome to a member's records. Its own facts stay, because their numbers are used. */
  async #storeRejoin(
    certificate: Uint8Array,
    checked: Certificate,
    network: NonNullable<Welcome['network']>,
  ): Promise<void> {
    const { records, audit, crypto } = this.#deps
    checkRejoinType(crypto, { own: this.#member().own, offered: checked, network })
    await this.takeKeys(network)
    await records.setPeers(network.peers)
    await records.setCertificate(certificate)
    if (this.joining !== undefined) this.joining.isAdmitted = true
    audit?.append({ event: 'member:rejoined', node: this.node })
  }

  async #coSign(
    { document, body }: Extract<ServiceRequest, { kind: 'co-sign' }>,
    { node, peer }: Session,
  ): Promise<ServiceMessage> {
    const { records, authority, approve, audit } = this.#deps
    if (!authority.isAuthority) return { kind: 'denied', reason: 'not-authority' }
    const { state } = this.#member()
    const check = { state, requester: peer.publicKey, now: this.#unix() }
    const read = readCoSignRequest(document, body, check)
    const reason = typeof read === 'string' ? read : (await approve(read, node)) ? '' : 'not-wanted'
    const denied = reason === '' ? {} : { reason }
    audit?.append({ event: 'co-sign', node, ...denied, detail: { document } })
    if (reason !== '') return { kind: 'denied', reason }
    return { kind: 'signature', signature: records.signer.sign(signedBytes(document, body)) }
  }

  #isolationKey(hash: Uint8Array, from: Session): ServiceMessage {
    const { state } = this.#member()
    const counts = state.isolationHashes(this.#unix()).some((one) => areEqual(one, hash))
    const key = this.#deps.records.isolationKeyOf(hash)
    if (!counts || key === undefined || this.verdictOf(from, true) === 'refused') {
      return { kind: 'denied', reason: 'unknown' }
    }
    return { kind: 'isolation-key', key }
  }

  async #replace(
    { key, signature }: Extract<ServiceRequest, { kind: 'rotate-node' }>,
    { node, peer }: Session,
  ): Promise<ServiceMessage> {
    const { serial, authority, crypto, audit } = this.#deps
    if (!authority.isAuthority) return { kind: 'denied', reason: 'not-authority' }
    const { network } = this.#member().state
    const body = nodeRotationBody({ network, oldKey: peer.publicKey, newKey: key })
    if (!crypto.verify(key, signedBytes('handshake', body), signature)) {
      return { kind: 'denied', reason: 'no-possession' }
    }
    return serial.run(async () => {
      if (this.#member().state.isNodeRevoked(key)) return { kind: 'denied', reason: 'revoked' }
      const envelope = await authority.replaceNode(peer.certificate, key)
      audit?.append({ event: 'node:rotated', node, detail: { to: nodeIdOf(key) } })
      return { kind: 'certificate', envelope }
    })
  }

  async #handleLeave({ node, peer }: Session): Promise<ServiceMessage> {
    const { serial, authority, clock } = this.#deps
    if (!authority.isAuthority) return { kind: 'denied', reason: 'not-authority' }
    if (this.#member().state.mandate) return { kind: 'denied', reason: 'not-wanted' }
    this.#leaving.set(node, clock.now() + LEAVE_MS)
    await serial.run(async () => {
      const { state } = this.#member()
      const { publicKey, certificate } = peer
      if (state.authorities.some((key) => areEqual(key, publicKey))) {
        await authority.removeAuthority(publicKey, state.lastNumberOf(publicKey))
      }
      await authority.revokeCertificate(certificate.serial, 'left')
    })
    return { kind: 'end' }
  }

  #handshakeDeps(): Pick<MemberHostDeps, 'crypto' | 'trust'> & {
    readonly signer: NetworkRecords['signer']
  } {
    const { crypto, trust, records } = this.#deps
    return { crypto, trust, signer: records.signer }
  }

  #handshakeInit(peer: Uint8Array, startedAt: number): HandshakeInit {
    const { random, records, versions } = this.#deps
    const { member } = records
    // A network may raise the minimum version, but never above the program's maximum.
    const floor = member?.state.genesis.compatibility ?? versions.min
    const min = Math.min(Math.max(versions.min, floor), versions.max)
    return {
      peer,
      nonce: random.bytes(NONCE_BYTES),
      versions: { min, max: versions.max },
      membership: member,
      startedAt,
    }
  }

  #member(): MemberRecords {
    const { member } = this.#deps.records
    if (member === undefined) throw new NotMemberError()
    return member
  }

  #unix(): number {
    return unixSecondsOf(this.#deps.clock)
  }
}

/** Returns the public view of a session. */
export function describeSession({ node, peer }: Session): MemberSession {
  const { nodeType, roles, notAfter: certificateUntil } = peer.certificate
  const { score, isDegraded } = peer
  return { node, nodeType, roles, score, isDegraded, certificateUntil }
}
