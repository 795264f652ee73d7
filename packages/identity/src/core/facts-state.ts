/**
 * Implements `NetworkState`: sorts incoming facts into kept and held, and applies those that count.
 */
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import {
  AUTHORITY_FACTS_MAX,
  CLOCK_SKEW_S,
  FACT_VARIANTS_MAX,
  FACTS_HELD_MAX,
  FACTS_MAX,
  FACTS_PER_ISSUER_MAX,
  OVERRULED_FACTS_MAX,
} from '../constants.ts'
import { SignatureError } from '../errors.ts'
import { bytesOfText } from '../wire.ts'
import {
  compareTexts,
  conflictsOf,
  evaluateAuthorities,
  hexOf,
  isPermanent,
  slotOf,
  type Authorities,
} from './authority-rules.ts'
import { verifyCertificate } from './certificate-check.ts'
import { readFact, readRotation, type FactContext, type FactRecord } from './fact-record.ts'
import { missingFrom, vectorOf } from './fact-vector.ts'
import { FactView } from './fact-view.ts'
import { isCoSigned } from './facts.ts'
import type { Foundation } from './foundations.ts'
import { verifyGenesis, type VerifiedGenesis } from './genesis.ts'
import { chainOf, type SignedRotation } from './key-chain.ts'
import { allowsFact, type Mandate } from './quorum-policy.ts'
import type { Certificate, Crypto, Genesis, KeyRotation, NetworkId, UnixSeconds } from './model.ts'
import type {
  FactVerdict,
  MandatedState,
  NetworkState,
  NetworkStateDeps,
  NetworkStateInit,
} from './network-state.ts'

const REVOCATIONS = ['node-revoked', 'certificate-revoked']

const NETWORK_STATE_INIT: Shape<NetworkStateInit> = {
  genesis: 'bytes',
  rotations: 'array?',
  facts: 'array?',
  areFactsVerified: 'boolean?',
}

/**
 * Builds the state of a network from its genesis and facts.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: the genesis or a rotation is malformed
 * @throws {SignatureError} `ERR_IDENTITY_SIGNATURE`: the genesis or a rotation is not properly
 * signed
 */
export function createNetworkState(deps: NetworkStateDeps, init: NetworkStateInit): NetworkState {
  checkFactory('createNetworkState', [deps, { crypto: 'object' }], [init, NETWORK_STATE_INIT])
  return new FactNetworkState(deps, init)
}

export class FactNetworkState implements MandatedState {
  mandate: Mandate | undefined
  readonly #crypto: Crypto
  readonly #verified: VerifiedGenesis
  readonly #ownRotations: readonly SignedRotation[]
  /** The kept facts by id, in the order in which they became kept. */
  readonly #kept = new Map<string, FactRecord>()
  /** The kept facts that do not count, but would if no removal applied. */
  #overruled = new Set<FactRecord>()
  /** The held facts by id, oldest first. They may count once other facts arrive. */
  readonly #held = new Map<string, FactRecord>()
  /** All kept and held facts, by issuer and number. */
  readonly #slots = new Map<string, Set<FactRecord>>()
  readonly #countOfIssuer = new Map<string, number>()
  readonly #lastNumbers = new Map<string, number>()
  #coSignedCount = 0
  #authorities: Authorities<FactRecord>
  /** The decoded keys of `#authorities`. A node reads them many times a second. */
  #authorityKeys: { readonly of: object; readonly keys: readonly Uint8Array[] } | undefined
  #view = new FactView()
  /** The last revocation that a handshake has shown. It has no other effect, and is not stored. */
  #shown = new FactView()
  #rotations: readonly KeyRotation[] | undefined
  /** A lower bound on the next expiry of a fact. */
  #nextExpiry = Infinity

  constructor({ crypto }: NetworkStateDeps, init: NetworkStateInit) {
    this.#crypto = crypto
    this.#verified = verifyGenesis(crypto, init.genesis)
    this.#ownRotations = (init.rotations ?? []).map((envelope) => {
      const rotation = readRotation(this.#context(false), envelope)
      if (typeof rotation !== 'string') return rotation
      throw new SignatureError(`key rotation: ${rotation}`)
    })
    this.#authorities = this.#evaluate()
    for (const envelope of init.facts ?? []) {
      const id = hexOf(crypto.sha256(envelope))
      if (this.#held.has(id)) continue
      const record = readFact(this.#context(init.areFactsVerified ?? false), id, envelope)
      if (typeof record !== 'string' && this.#obstacleTo(record) === undefined) this.#hold(record)
    }
    this.#settleAll()
    this.#forgetHeld()
  }

  get network(): NetworkId {
    return this.#verified.network
  }

  get genesis(): Genesis {
    return this.#verified.genesis
  }

  get genesisHash(): Uint8Array {
    return this.#verified.hash
  }

  get rotations(): readonly KeyRotation[] {
    this.#rotations ??= chainOf([...this.#ownRotations, ...this.#view.rotations], {
      networkKey: this.genesis.networkKey,
      authorityThreshold: this.genesis.quorum.authorityThreshold,
      isAuthority: (key, at) => this.#mayHaveSigned(key, at),
    })
    return this.#rotations
  }

  get authorities(): readonly Uint8Array[] {
    const { all, removed } = this.#authorities
    if (this.#authorityKeys?.of !== this.#authorities) {
      const keys = [...all]
        .filter((key) => !removed.has(key))
        .toSorted()
        .map((key) => bytesOfText(key, 'hex', key.length) ?? new Uint8Array())
      this.#authorityKeys = { of: this.#authorities, keys: Object.freeze(keys) }
    }
    return this.#authorityKeys.keys
  }

  get foundations(): readonly Foundation[] {
    return this.#view.foundations
  }

  get isolationRotatedAt(): UnixSeconds {
    return this.#view.isolationRotatedAt
  }

  get factCount(): number {
    return this.#kept.size
  }

  get heldCount(): number {
    return this.#held.size
  }

  get acts(): MandatedState['acts'] {
    return this.#view.acts.toSorted(
      (one, other) => one.fact.at - other.fact.at || compareTexts(one.permit, other.permit),
    )
  }

  obey(mandate: Mandate | undefined): readonly Uint8Array[] {
    this.mandate = mandate
    return this.#settleAll().map(({ envelope }) => envelope)
  }

  networkKeys(now: UnixSeconds): readonly Uint8Array[] {
    const last = this.rotations.at(-1)
    if (last === undefined) return [this.genesis.networkKey]
    return now <= last.overlapUntil ? [last.newKey, last.oldKey] : [last.newKey]
  }

  isolationHashes(now: UnixSeconds): readonly Uint8Array[] {
    return this.#view.isolationHashes(this.genesis.isolationHash, now)
  }

  isNodeRevoked(publicKey: Uint8Array): boolean {
    const { revokedNodes } = this.#view
    return revokedNodes.size > 0 && revokedNodes.has(hexOf(publicKey))
  }

  isNodeCompromised(publicKey: Uint8Array): boolean {
    return this.#view.compromisedNodes.has(hexOf(publicKey))
  }

  isCertificateRevoked(serial: Uint8Array): boolean {
    return this.#view.revokedSerials.has(hexOf(serial))
  }

  revocationOf(certificate: Certificate): Uint8Array | undefined {
    return this.#view.revocationOf(certificate) ?? this.#shown.revocationOf(certificate)
  }

  noteRevocation(envelope: Uint8Array): boolean {
    const id = hexOf(this.#crypto.sha256(envelope))
    const record = this.#kept.get(id) ?? readFact(this.#context(false), id, envelope)
    if (typeof record === 'string' || !REVOCATIONS.includes(record.fact.statement.kind))
      return false
    if (!this.#counts(record)) return true
    this.#shown = new FactView()
    this.#shown.take(record, false)
    return true
  }

  isTokenSpent(tokenId: Uint8Array): boolean {
    return this.#view.spentTokens.has(hexOf(tokenId))
  }

  checkCertificate(
    envelope: Uint8Array,
    subject: Uint8Array,
    now: UnixSeconds,
  ): ReturnType<NetworkState['checkCertificate']> {
    const mayCertify = (key: Uint8Array, at: UnixSeconds): boolean =>
      this.#mayHaveSigned(key, at) && !this.#view.compromisedNodes.has(hexOf(key))
    const context = { crypto: this.#crypto, state: this, mayCertify }
    return verifyCertificate(context, envelope, subject, now)
  }

  add(envelope: Uint8Array, now: UnixSeconds): FactVerdict {
    this.#purge(now)
    const id = hexOf(this.#crypto.sha256(envelope))
    if (this.#kept.has(id)) return { verdict: 'known' }
    const held = this.#held.get(id)
    if (held !== undefined) return { verdict: 'held' }
    const record = readFact(this.#context(false), id, envelope)
    if (typeof record === 'string') return { verdict: 'refused', why: record }
    if (isExpired(record, now)) return { verdict: 'refused', why: 'it has expired' }
    const obstacle = this.#obstacleTo(record) ?? this.#lateDispute(record, now)
    if (obstacle === 'known') return { verdict: 'known' }
    if (obstacle !== undefined) return { verdict: 'refused', why: obstacle }
    this.#hold(record)
    const fresh = this.#settle(record)
    this.#forgetHeld()
    if (!this.#kept.has(id)) return { verdict: 'held' }
    const released = fresh.filter((one) => one !== record).map((one) => one.envelope)
    return { verdict: this.#counts(record) ? 'added' : 'overruled', released }
  }

  lastNumberOf(publicKey: Uint8Array): number {
    return this.#lastNumbers.get(hexOf(publicKey)) ?? 0
  }

  facts(): readonly Uint8Array[] {
    return [...this.#kept.values()].map(({ envelope }) => envelope)
  }

  vector(): ReadonlyMap<string, number> {
    return vectorOf([...this.#kept.values()])
  }

  missing(vector: ReadonlyMap<string, number>, bytesMax: number): readonly Uint8Array[] {
    return missingFrom(vector, [...this.#kept.values()], bytesMax)
  }

  #context(areVerified: boolean): FactContext {
    return { crypto: this.#crypto, network: this.network, areVerified }
  }

  /** Returns true if a key counts as a signer of a document dated `at`. */
  #mayHaveSigned(publicKey: Uint8Array, at: UnixSeconds): boolean {
    const key = hexOf(publicKey)
    const { all, removed } = this.#authorities
    // Under a mandate a removal's date is ignored: no permit covers it, and the mandate itself says
    // which members and keys count.
    const until = this.mandate ? undefined : removed.get(key)?.at
    return all.has(key) && at <= (until ?? Infinity)
  }

  #obstacleTo(record: FactRecord): string | undefined {
    const slot = this.#slots.get(slotOf(record))
    if (!isCoSigned(record.fact.statement)) {
      // The same body signed again by its issuer adds nothing.
      for (const { hash } of slot ?? []) if (hash === record.hash) return 'known'
    } else if (this.#coSignedCount >= AUTHORITY_FACTS_MAX + OVERRULED_FACTS_MAX + FACTS_HELD_MAX) {
      return 'too many facts about authorities'
    }
    // Only variants that count use up the limit, since anyone can add worthless signatures.
    const variants = [...(slot ?? [])].filter((variant) => this.#counts(variant))
    if (variants.length >= FACT_VARIANTS_MAX) return 'too many under one number'
    if (this.#kept.size + this.#held.size >= FACTS_MAX + FACTS_HELD_MAX) return 'too many facts'
    const ofIssuer = this.#countOfIssuer.get(record.issuer) ?? 0
    return ofIssuer >= FACTS_PER_ISSUER_MAX ? 'too many facts of one issuer' : undefined
  }

  /**
   * Refuses a second fact under the number that has made a node an authority. Whoever steals the
   * issuer's key could otherwise void that admission, and every revocation by that node with it.
   * The facts alone do not tell which of the two came first, so this is decided at their arrival.
   */
  #lateDispute(record: FactRecord, now: UnixSeconds): string | undefined {
    const slot = [...(this.#slots.get(slotOf(record)) ?? [])]
    if (this.mandate || !isPermanent(record) || slot.some(({ hash }) => hash === record.hash))
      return undefined
    const isSettled = (one: FactRecord): boolean =>
      one.fact.statement.kind === 'authority-added' &&
      this.#counts(one) &&
      now > one.fact.at + CLOCK_SKEW_S
    const isRefused = slot.some(isSettled) && conflictsOf(slot).size === 0
    return isRefused ? 'its number has already admitted an authority' : undefined
  }

  #hold(record: FactRecord): void {
    this.#held.set(record.id, record)
    const slot = this.#slots.get(slotOf(record))
    if (slot === undefined) this.#slots.set(slotOf(record), new Set([record]))
    else slot.add(record)
    const { issuer, fact } = record
    this.#countOfIssuer.set(issuer, (this.#countOfIssuer.get(issuer) ?? 0) + 1)
    if (isCoSigned(fact.statement)) this.#coSignedCount++
  }

  #drop(record: FactRecord): void {
    this.#held.delete(record.id)
    this.#kept.delete(record.id)
    const slot = this.#slots.get(slotOf(record))
    slot?.delete(record)
    if (slot?.size === 0) this.#slots.delete(slotOf(record))
    const { issuer, fact } = record
    const rest = (this.#countOfIssuer.get(issuer) ?? 0) - 1
    if (rest > 0) this.#countOfIssuer.set(issuer, rest)
    else this.#countOfIssuer.delete(issuer)
    if (isCoSigned(fact.statement)) this.#coSignedCount--
  }

  /** Applies the consequences of a newly held fact. Returns the facts that became kept. */
  #settle(record: FactRecord): readonly FactRecord[] {
    if (!allowsFact(this.mandate, record.fact)) return []
    const { candidates } = this.#authorities
    const slot = [...(this.#slots.get(slotOf(record)) ?? [])]
    const isDisputed = slot.some(({ hash }) => hash !== record.hash)
    // No known fact makes its signers authorities, so it cannot change anything.
    const signers = isDisputed ? [record.issuer] : record.signers
    if (!signers.every((key) => candidates.has(key))) return []
    if (isCoSigned(record.fact.statement) || isDisputed) return this.#settleAll()
    if (!this.#counts(record)) {
      // Over the limit it stays held, and is reconsidered when the authorities next change.
      if (!isPermanent(record) || this.#overruled.size >= OVERRULED_FACTS_MAX) return []
      this.#overruled.add(record)
      this.#keep(record)
      return [record]
    }
    this.#keep(record)
    this.#view.take(record, false)
    if (record.rotation !== undefined) this.#rotations = undefined
    return [record]
  }

  /**
   * Recomputes which facts count and which are kept. Returns those that newly are kept or count.
   */
  #settleAll(): readonly FactRecord[] {
    this.#authorities = this.#evaluate()
    const again = [...this.#overruled].filter((record) => this.#counts(record))
    this.#overruled = this.#findOverruled()
    const isKept = (record: FactRecord): boolean =>
      this.#isCertain(record) || this.#overruled.has(record)
    const fresh = [...this.#held.values()].filter(isKept)
    for (const record of this.#kept.values()) {
      if (isKept(record)) continue
      this.#kept.delete(record.id)
      this.#held.set(record.id, record)
    }
    for (const record of fresh) this.#keep(record)
    this.#rebuildView()
    return [...fresh, ...again]
  }

  /**
   * Selects the overruled facts to keep. A removed authority can go on signing, so there is a
   * limit. The lowest ids stay: all members pick the same ones, and displacing them gets ever more
   * costly.
   */
  #findOverruled(): Set<FactRecord> {
    const { possible, candidates } = this.#authorities
    const overruled = [...this.#kept.values(), ...this.#held.values()].filter((record) => {
      const isOfCandidate = isPermanent(record) && candidates.has(record.issuer)
      const mayCount = isCoSigned(record.fact.statement) ? possible.has(record) : isOfCandidate
      return mayCount && allowsFact(this.mandate, record.fact) && !this.#isCertain(record)
    })
    const sorted = overruled.toSorted((one, other) => compareTexts(one.id, other.id))
    return new Set(sorted.slice(0, OVERRULED_FACTS_MAX))
  }

  /** Returns true if a fact is kept regardless of the limit on overruled facts. */
  #isCertain(record: FactRecord): boolean {
    return this.#counts(record) || this.#authorities.evidence.has(record)
  }

  #keep(record: FactRecord): void {
    const { id, issuer, fact } = record
    this.#held.delete(id)
    this.#kept.set(id, record)
    this.#lastNumbers.set(issuer, Math.max(this.#lastNumbers.get(issuer) ?? 0, fact.number))
    this.#nextExpiry = Math.min(this.#nextExpiry, fact.expiresAt ?? Infinity)
  }

  #counts(record: FactRecord): boolean {
    if (!allowsFact(this.mandate, record.fact)) return false
    if (isCoSigned(record.fact.statement)) return this.#authorities.counting.has(record)
    const { all, removed } = this.#authorities
    const last = removed.get(record.issuer)?.lastNumber ?? Infinity
    return all.has(record.issuer) && record.fact.number <= last
  }

  #evaluate(): Authorities<FactRecord> {
    const relevant = [...this.#slots.values()].flatMap((slot) => {
      const records = [...slot].filter(({ fact }) => allowsFact(this.mandate, fact))
      const isAboutAuthorities = records.some(({ fact }) => isCoSigned(fact.statement))
      return isAboutAuthorities ? records.filter(isPermanent) : []
    })
    return evaluateAuthorities(relevant, {
      genesisNodes: this.genesis.genesisNodes.map(hexOf),
      threshold: this.genesis.quorum.authorityThreshold,
      areDecided: this.mandate !== undefined,
    })
  }

  #rebuildView(): void {
    const conflicts = conflictsOf(this.mandate ? [] : this.#kept.values())
    this.#view = new FactView(this.mandate)
    this.#rotations = undefined
    for (const record of this.#kept.values()) {
      if (this.#counts(record)) this.#view.take(record, conflicts.has(slotOf(record)))
    }
  }

  #forgetHeld(): void {
    for (const record of this.#held.values()) {
      if (this.#held.size <= FACTS_HELD_MAX) return
      this.#drop(record)
    }
  }

  /** Discards expired facts, except each issuer's last, whose number must not be reused. */
  #purge(now: UnixSeconds): void {
    if (now <= this.#nextExpiry + CLOCK_SKEW_S) return
    this.#nextExpiry = Infinity
    let count = 0
    for (const record of [...this.#kept.values(), ...this.#held.values()]) {
      const isLast = record.fact.number === this.#lastNumbers.get(record.issuer)
      if (isExpired(record, now) && !isLast) {
        this.#drop(record)
        count++
      } else if (!isExpired(record, now)) {
        this.#nextExpiry = Math.min(this.#nextExpiry, record.fact.expiresAt ?? Infinity)
      }
    }
    if (count > 0) this.#rebuildView()
  }
}

const isExpired = ({ fact }: FactRecord, now: UnixSeconds): boolean =>
  fact.expiresAt !== undefined && now > fact.expiresAt + CLOCK_SKEW_S
