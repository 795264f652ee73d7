/** An `isolation-rotated` fact that counts. */
import { compareBytes } from '@mycelium/interface/bytes'
import { areEqual } from '../wire.ts'
import { hexOf } from './authority-rules.ts'
import { fullCertificatesSerial, isSclerotium } from './certificate.ts'
import type { FactRecord } from './fact-record.ts'
import type { Foundation } from './foundations.ts'
import type { SignedRotation } from './key-chain.ts'
import { type Mandate, permitFor } from './quorum-policy.ts'
import type { Certificate, Fact, UnixSeconds } from './model.ts'

interface IsolationRotation {
  /** Its index in the mandate's permits, which takes precedence over the issuer's timestamp. */
  readonly permitIndex: number
  readonly at: UnixSeconds
  readonly hash: Uint8Array
  readonly overlapUntil: UnixSeconds
}

/** The combined effect of the facts that count. Each is applied once, in any order. */
export class FactView {
  /** Each has the envelope of a fact that revokes it. */
  readonly revokedSerials: Map<string, Uint8Array> = new Map()
  readonly revokedNodes: Map<string, Uint8Array> = new Map()
  readonly compromisedNodes: Set<string> = new Set()
  readonly spentTokens: Set<string> = new Set()
  readonly rotations: SignedRotation[] = []
  /** The facts that add authorities or rotate the network key. */
  readonly foundations: Foundation[] = []
  readonly acts: { readonly fact: Fact; readonly permit: string }[] = []
  readonly #isolation: IsolationRotation[] = []
  readonly #permits: readonly string[]

  constructor(mandate?: Mandate) {
    this.#permits = mandate?.permits ?? []
  }

  /**
   * Applies a fact.
   *
   * @param isDisputed - true if its issuer equivocated on this number. The fact then grants nothing
   */
  take(record: FactRecord, isDisputed: boolean): void {
    const { fact, rotation } = record
    const { statement } = fact
    const { kind } = statement
    if (isDisputed && (kind === 'isolation-rotated' || kind === 'authority-added')) return
    const permit = permitFor(fact)
    if (permit !== undefined) this.acts.push({ fact, permit })
    switch (statement.kind) {
      case 'certificate-revoked':
        this.revokedSerials.set(hexOf(statement.serial), record.envelope)
        return
      case 'node-revoked':
        this.revokedNodes.set(hexOf(statement.node), record.envelope)
        if (statement.reason === 'compromised') this.compromisedNodes.add(hexOf(statement.node))
        return
      case 'token-used':
      case 'token-revoked':
        this.spentTokens.add(hexOf(statement.tokenId))
        return
      case 'key-rotated':
        // This applies even if disputed, because the rotation carries its own signatures.
        if (rotation !== undefined) this.rotations.push(rotation)
        this.foundations.push(record)
        return
      case 'isolation-rotated':
        this.#isolation.push({
          permitIndex: this.#permits.indexOf(permit ?? ''),
          at: fact.at,
          hash: statement.isolationHash,
          overlapUntil: statement.overlapUntil,
        })
        this.#isolation.sort(
          (one, other) =>
            one.permitIndex - other.permitIndex ||
            one.at - other.at ||
            compareBytes(one.hash, other.hash),
        )
        return
      case 'authority-added':
        this.foundations.push(record)
        return
      case 'authority-removed':
        return // see authority-rules.ts
    }
  }

  /** Returns the envelope of a fact that revokes the certificate or its node. */
  revocationOf({ subject, serial, nodeType }: Certificate): Uint8Array | undefined {
    const serials = isSclerotium(nodeType) ? [serial, fullCertificatesSerial(subject)] : [serial]
    const ofSerials = serials.flatMap((one) => this.revokedSerials.get(hexOf(one)) ?? [])
    return this.revokedNodes.get(hexOf(subject)) ?? ofSerials[0]
  }

  /**
   * Returns the valid isolation key hashes: the newest, and the previous one during the overlap.
   */
  isolationHashes(genesisHash: Uint8Array, now: UnixSeconds): readonly Uint8Array[] {
    const newest = this.#isolation.at(-1)
    if (newest === undefined) return [genesisHash]
    const before = this.#isolation.at(-2)?.hash ?? genesisHash
    const counts = now <= newest.overlapUntil && !areEqual(before, newest.hash)
    return counts ? [newest.hash, before] : [newest.hash]
  }

  /** The time of the last isolation key rotation. The next one must be dated later. */
  get isolationRotatedAt(): UnixSeconds {
    return this.#isolation.at(-1)?.at ?? 0
  }
}
