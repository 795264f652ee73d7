import type { ConnectionEncrypter } from '@libp2p/interface'
import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { Serial } from '@mycelium/interface/serial'
import { Admission } from './admission.ts'
import { Authority } from './authority.ts'
import { announceLeave, askForCertificate } from './authority-requests.ts'
import { gatherSignatures } from './co-signing.ts'
import { createConnectionEncrypter, type EncrypterComponents } from './connection-encrypter.ts'
import { COMPATIBILITY_VERSION, KEY_BYTES } from './constants.ts'
import { signedBytes } from './core/envelope.ts'
import { nodeIdOf, publicKeyOf } from './core/ids.ts'
import type {
  Certificate,
  Crypto,
  KeyRotation,
  NetworkId,
  RevocationReason,
  Signer,
  TrustSource,
} from './core/model.ts'
import type { NetworkState } from './core/network-state.ts'
import { nodeRotationBody } from './core/transcript.ts'
import type { PeerAddresses } from './core/welcome.ts'
import { createSigner } from './crypto.ts'
import {
  JoinError,
  MemberAlreadyError,
  NotMemberError,
  ThresholdError,
  UndecidedError,
} from './errors.ts'
import { Founding } from './founding.ts'
import { unixSecondsOf } from './handshake-run.ts'
import { fetchIsolationKeys } from './isolation-keys.ts'
import { dialIssuers, readToken } from './joining.ts'
import type { Joining } from './joining.ts'
import { describeSession, MemberHost } from './member-host.ts'
import { Libp2pMembershipService } from './membership-service.ts'
import type { MembershipComponents, MembershipService } from './membership-service.ts'
import type {
  CreatedToken,
  CreateNetworkInit,
  CreateTokenInit,
  JoinInit,
  Membership,
  MembershipDeps,
  MembershipEvents,
  MembershipInit,
  MembershipStatus,
  TokenInfo,
} from './membership-types.ts'
import type { MemberRecords, NetworkRecords } from './network-records.ts'
import { networkStatusOf } from './network-status.ts'
import type { NodeTypesDeps } from './node-types.ts'
import { OwnRenewal } from './own-renewal.ts'
import { MemberRecovery, type Recovery } from './recovery.ts'
import { Sessions } from './sessions.ts'
import { areEqual } from './wire.ts'

export interface MemberNodeDeps extends MembershipDeps {
  readonly clock: Clock
  readonly random: Random
  readonly crypto: Crypto
  readonly records: NetworkRecords
}

const SILENT: Logger = { log: () => undefined }
const NEUTRAL: TrustSource = { historyOf: () => undefined, consensusOf: () => undefined }

/** Implements {@link Membership} by wiring records, authority, admission and the libp2p service. */
export class MemberNode extends TypedTarget<MembershipEvents> implements Membership {
  readonly lastCertificates: ReadonlyMap<NodeId, Certificate>
  readonly #deps: MemberNodeDeps
  readonly #records: NetworkRecords
  readonly #versions: { readonly min: number; readonly max: number }
  readonly #sessions: Sessions
  /** Serialises operations that issue or store. Facts from peers bypass it. */
  readonly #serial = new Serial()
  readonly #authority: Authority
  readonly #founding: Founding
  readonly #admission: Admission
  readonly #host: MemberHost
  readonly #renewal: OwnRenewal
  #service: Libp2pMembershipService | undefined
  #asked: Promise<void> | undefined

  constructor(deps: MemberNodeDeps, init: MembershipInit) {
    super()
    const { clock, random, crypto, records, logger = SILENT, trust = NEUTRAL } = deps
    this.#deps = deps
    this.#records = records
    this.lastCertificates = records.presented.byNode
    this.#versions = init.versions ?? { min: COMPATIBILITY_VERSION, max: COMPATIBILITY_VERSION }
    this.#sessions = new Sessions(clock)
    this.#renewal = new OwnRenewal({ records, clock, crypto, logger, renew: () => this.renew() })
    this.#founding = new Founding({ records, crypto, random })
    this.#authority = new Authority({
      records,
      clock,
      random,
      crypto,
      coSign: (document, envelope, needed) => {
        const { state } = this.#member()
        const service = this.#service
        return gatherSignatures({ crypto, state, service }, document, envelope, needed)
      },
      made: (envelopes) => this.#host.kept(envelopes),
    })
    this.#admission = new Admission({
      records,
      authority: this.#authority,
      clock,
      random,
      crypto,
      certificateOf: (publicKey) => this.#founding.certificateOf(publicKey),
    })
    this.#host = new MemberHost({
      records,
      clock,
      random,
      crypto,
      trust,
      logger,
      audit: deps.audit,
      serial: this.#serial,
      authority: this.#authority,
      admission: this.#admission,
      sessions: this.#sessions,
      versions: this.#versions,
      approve: init.approve ?? (() => true),
      emit: (type, detail) => this.emit(type, detail),
      peers: () => this.#peersForJoiner(),
      spread: (envelopes, from) => {
        this.#service?.enforce(true)
        if (envelopes.length > 0) this.#service?.push(envelopes, from)
        this.#askForIsolationKeys()
        this.#renewal.replaceInvalid()
      },
      sweep: () => {
        this.#askForIsolationKeys()
        this.#renewal.sweep()
      },
    })
    // Members close their connections to this node before they could tell it of the revocation.
    this.addEventListener('member:refused', ({ detail: { reason, isByPeer } }) => {
      if (isByPeer && reason === 'certificate-invalid')
        this.#renewal.replaceInvalid({ isRefused: true })
    })
  }

  get node(): NodeId {
    return this.#records.node
  }

  get publicKey(): Uint8Array {
    return this.#records.signer.publicKey
  }

  /** The parts on which `mandatedOf` and `nodeTypesOf` build. */
  get parts(): NodeTypesDeps {
    return {
      clock: this.#deps.clock,
      sessions: this.#sessions,
      present: (certificate) => this.#present(certificate),
      records: this.#records,
      authority: this.#authority,
      serial: this.#serial,
      kept: (envelopes) => this.#host.kept(envelopes),
    }
  }

  get recovery(): Recovery {
    return new MemberRecovery({
      ...this.#deps,
      host: this.#host,
      authority: this.#authority,
      serial: this.#serial,
      isConnected: (node) => this.#service?.connected().some((one) => one.node === node) === true,
    })
  }

  get state(): NetworkState | undefined {
    return this.#records.member?.state
  }

  secure<Components extends EncrypterComponents>(
    encryption: (components: Components) => ConnectionEncrypter,
  ): (components: Components) => ConnectionEncrypter {
    const { clock } = this.#deps
    return (components) =>
      createConnectionEncrypter({ clock, host: this.#host, inner: encryption }, components)
  }

  readonly service = (components: MembershipComponents): MembershipService => {
    const { clock, random, logger = SILENT } = this.#deps
    this.#service = new Libp2pMembershipService(
      { clock, random, logger, host: this.#host },
      components,
    )
    return this.#service
  }

  nodePrivateKey(): Uint8Array {
    return this.#records.privateKey()
  }

  status(): MembershipStatus {
    const { member } = this.#records
    const members = (this.#service?.connected() ?? []).map(describeSession)
    if (member === undefined) return { node: this.node, members }
    const now = unixSecondsOf(this.#deps.clock)
    const network = networkStatusOf(member, this.#authority.isAuthority, now)
    return { node: this.node, network, members }
  }

  isLockedOut(node: NodeId): boolean {
    return this.#records.presented.isLockedOut(node, this.state, unixSecondsOf(this.#deps.clock))
  }

  peers(): readonly PeerAddresses[] {
    return this.#records.peers
  }

  async createNetwork(init: CreateNetworkInit): Promise<NetworkId> {
    return this.foundNetwork(await this.proposeNetwork(init, []))
  }

  proposeNetwork(init: CreateNetworkInit, founders: readonly NodeId[]): Promise<Uint8Array> {
    const { min, max } = this.#versions
    const { compatibility = min } = init
    if (compatibility > max) {
      throw new RangeError(
        `compatibility: at most ${max}, the highest supported (got ${compatibility})`,
      )
    }
    return this.#serial.run(() => {
      this.#checkNoMember()
      const now = unixSecondsOf(this.#deps.clock)
      return this.#founding.propose({ ...init, compatibility }, founders, now)
    })
  }

  async signNetwork(proposal: Uint8Array): Promise<Uint8Array> {
    return Promise.resolve(this.#founding.sign(proposal))
  }

  foundNetwork(proposal: Uint8Array): Promise<NetworkId> {
    return this.#serial.run(async () => {
      this.#checkNoMember()
      const network = await this.#founding.found(proposal)
      this.#deps.audit?.append({ event: 'network:founded', node: this.node, detail: { network } })
      const { nodeType } = this.#member().own
      this.emit('member:admitted', { node: this.node, nodeType })
      return network
    })
  }

  createToken(init: CreateTokenInit = {}): Promise<CreatedToken> {
    return this.#serial.run(async () => {
      const addresses = init.addresses ?? this.#service?.addresses() ?? []
      const token = await this.#admission.createToken(init, addresses.slice(0, 16))
      this.#deps.audit?.append({ event: 'token:created', detail: { id: token.id } })
      return token
    })
  }

  tokens(): readonly TokenInfo[] {
    return this.#admission.tokens()
  }

  revokeToken(id: string): Promise<boolean> {
    return this.#serial.run(() => this.#admission.revokeToken(id))
  }

  async join(text: string, { dial, signal }: JoinInit): Promise<NetworkId> {
    const network = this.#records.member?.state.network
    const token = readToken(text, { network, now: unixSecondsOf(this.#deps.clock) })
    if (this.#host.joining !== undefined)
      throw new JoinError('another attempt is in progress', undefined)
    const joining: Joining = { token }
    this.#host.joining = joining
    try {
      await dialIssuers(joining, () => this.#records.member !== undefined, {
        dial,
        ...(signal !== undefined && { signal }),
      })
    } finally {
      this.#host.joining = undefined
    }
    return this.#member().state.network
  }

  async revoke(
    target: { readonly node: NodeId } | { readonly serial: Uint8Array },
    reason: RevocationReason,
  ): Promise<void> {
    await this.#serial.run(() =>
      'node' in target
        ? this.#authority.revokeNode(publicKeyOf(target.node), reason)
        : this.#authority.revokeCertificate(target.serial, reason),
    )
    await this.#renewal.replacing
  }

  async rotateNodeKey(): Promise<NodeId> {
    const { state } = this.#member()
    if (state.mandate) throw new UndecidedError()
    const seed = this.#deps.random.bytes(KEY_BYTES)
    const next = createSigner(seed)
    const envelope = await this.#certifyNext(next)
    const now = unixSecondsOf(this.#deps.clock)
    const verdict = envelope && state.checkCertificate(envelope, next.publicKey, now)
    if (envelope === undefined || verdict === undefined || 'refused' in verdict) {
      throw new ThresholdError(0, state.genesis.quorum.authorityThreshold)
    }
    await this.#serial.run(() => this.#records.replaceKey(seed, envelope))
    const node = nodeIdOf(next.publicKey)
    this.#deps.audit?.append({ event: 'node:rotated', node: this.node, detail: { to: node } })
    return node
  }

  rotateNetworkKey(cause: KeyRotation['cause']): Promise<void> {
    return this.#serial.run(() => this.#authority.rotateNetworkKey(cause))
  }

  rotateIsolationKey(): Promise<void> {
    return this.#serial.run(() => this.#authority.rotateIsolationKey())
  }

  async learnFacts(envelopes: readonly Uint8Array[]): Promise<void> {
    this.#member()
    await this.#host.takeFacts(envelopes)
  }

  async renew(): Promise<void> {
    const { own, state } = this.#member()
    const envelope =
      (await this.#certifySelf()) ??
      (await askForCertificate(this.#service, state, { kind: 'renew' }))
    if (envelope === undefined) throw new ThresholdError(0, state.genesis.quorum.authorityThreshold)
    const now = unixSecondsOf(this.#deps.clock)
    const verdict = state.checkCertificate(envelope, own.subject, now)
    if ('refused' in verdict) throw new ThresholdError(0, state.genesis.quorum.authorityThreshold)
    // An authority has changed this node's type meanwhile, which also gave it a new certificate.
    if (verdict.certificate.nodeType !== this.#member().own.nodeType) return
    await this.#records.setCertificate(envelope)
    this.#renewal.renewed()
    void this.#present(verdict.certificate)
  }

  #present(certificate: Certificate): Promise<void> | undefined {
    this.#deps.audit?.append({ event: 'certificate:renewed', node: this.node })
    this.#service?.proveAgain()
    this.emit('certificate:renewed', { certificate })
    return this.#service?.settled()
  }

  async leave(): Promise<boolean> {
    const { own, state } = this.#member()
    const others = state.authorities.filter((key) => !areEqual(key, own.subject))
    const isHeard = await announceLeave(this.#service, state)
    if (!isHeard && !state.mandate && this.#authority.isAuthority && others.length > 0) {
      await this.revoke({ serial: own.serial }, 'left')
    }
    await this.#service?.settled()
    await this.#serial.run(() => this.#records.end())
    this.#deps.audit?.append({ event: 'member:left', node: this.node })
    this.#service?.enforce()
    return isHeard
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async close(): Promise<void> {
    await this.#service?.stop()
    await this.#renewal.replacing
    await this.#serial.run(() => this.#records.presented.saved)
    await this.#deps.store[Symbol.asyncDispose]()
  }

  /** Issues this node's own certificate, if it is an authority and can reach the threshold. */
  async #certifySelf(): Promise<Uint8Array | undefined> {
    if (!this.#authority.isAuthority) return undefined
    const { subject, nodeType, roles, capabilities } = this.#member().own
    try {
      return await this.#serial.run(() =>
        this.#authority.certify({ subject, nodeType, roles, capabilities }),
      )
    } catch (error) {
      if (error instanceof ThresholdError) return undefined
      throw error
    }
  }

  async #certifyNext(next: Signer): Promise<Uint8Array | undefined> {
    const { own, state } = this.#member()
    const { publicKey: key } = next
    const { network } = state
    const body = nodeRotationBody({ network, oldKey: own.subject, newKey: key })
    const signature = next.sign(signedBytes('handshake', body))
    const request = { kind: 'rotate-node', key, signature } as const
    const issued = await askForCertificate(this.#service, state, request)
    if (issued !== undefined || !this.#authority.isAuthority) return issued
    return this.#serial.run(() => this.#authority.replaceNode(own, key))
  }

  /** Fetches from other members any isolation key that a fact names and this node lacks. */
  #askForIsolationKeys(): void {
    const { member } = this.#records
    if (member === undefined || this.#asked !== undefined) return
    const now = unixSecondsOf(this.#deps.clock)
    const lacking = member.state
      .isolationHashes(now)
      .filter((hash) => this.#records.isolationKeyOf(hash) === undefined)
    if (lacking.length === 0) return
    const service = this.#service
    if (service === undefined) return
    const { crypto } = this.#deps
    const fetched = fetchIsolationKeys({ service, crypto }, lacking, (key) =>
      this.#serial.run(() => this.#records.addIsolationKeys([key])),
    )
    this.#asked = fetched.finally(() => {
      this.#asked = undefined
    })
  }

  #peersForJoiner(): readonly PeerAddresses[] {
    const service = this.#service
    if (service === undefined) return []
    return [{ node: this.node, addresses: service.addresses() }, ...service.peerAddresses()]
  }

  #checkNoMember(): void {
    const { member } = this.#records
    if (member !== undefined) throw new MemberAlreadyError(member.state.network)
  }

  #member(): MemberRecords {
    const { member } = this.#records
    if (member === undefined) throw new NotMemberError()
    return member
  }
}
