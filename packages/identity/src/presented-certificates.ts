import type { Logger, NodeId } from '@mycelium/interface'
import { decodeCertificate } from './core/certificate.ts'
import { decodeEnvelope } from './core/envelope.ts'
import { nodeIdOf } from './core/ids.ts'
import type { Certificate, UnixSeconds } from './core/model.ts'
import type { NetworkState } from './core/network-state.ts'
import { signsAlone } from './core/renewal.ts'
import { type IdentityStore, RECORD_BYTES_MAX } from './store.ts'
import { areEqual, decodeCanonical, encodeCanonical } from './wire.ts'

/** The most bytes that CBOR adds to one envelope, or to the list of them. */
const HEAD_BYTES = 5

interface Presented extends Certificate {
  readonly envelope: Uint8Array
  readonly signers: readonly Uint8Array[]
}

/**
 * The last certificate that each member has presented. It outlasts the session and this process, as
 * the links of host processes do. The record holds the newest that fit, which are about 2,000.
 */
export class PresentedCertificates {
  readonly #store: IdentityStore
  readonly #byNode = new Map<NodeId, Presented>()
  #saved: Promise<unknown> = Promise.resolve()
  #isDue = false

  constructor(store: IdentityStore) {
    this.#store = store
  }

  get byNode(): ReadonlyMap<NodeId, Certificate> {
    return this.#byNode
  }

  /** Resolves when no write is left. */
  get saved(): Promise<unknown> {
    return this.#saved
  }

  async load(): Promise<void> {
    try {
      const bytes = await this.#store.read('members')
      // SAFETY: only `note` writes this record, and anything else in it throws.
      const stored = bytes ? (decodeCanonical(bytes, { bytesMax: RECORD_BYTES_MAX }) as []) : []
      for (const envelope of stored) this.#add(envelope)
    } catch {
      // Members present their certificates again, and the record is then replaced.
    }
  }

  /** Remembers a certificate at once, and stores it. Those that arrive together share a write. */
  note(node: NodeId, envelope: Uint8Array, logger: Logger): void {
    const last = this.#byNode.get(node)
    if (last && areEqual(last.envelope, envelope)) return
    this.#byNode.delete(node)
    this.#add(envelope)
    if (this.#isDue) return
    this.#isDue = true
    const write = this.#saved.then(() => {
      this.#isDue = false
      const all = [...this.#byNode.values()].map((one) => one.envelope)
      let room = RECORD_BYTES_MAX - HEAD_BYTES
      const newest = all.slice(
        all.findLastIndex((one) => (room -= one.length + HEAD_BYTES) < 0) + 1,
      )
      return this.#store.write('members', encodeCanonical(newest))
    })
    this.#saved = write.catch((error: unknown) => {
      logger.log('warn', 'members:not-stored', { why: String(error) })
    })
  }

  async clear(): Promise<void> {
    this.#byNode.clear()
    await this.#saved
    // A store that was written for an earlier release may refuse this name, and has no such record.
    await this.#store.remove('members').catch(() => {})
  }

  /** Returns true if a node needs a token, because a signer of its certificate is compromised. */
  isLockedOut(node: NodeId, state: NetworkState | undefined, now: UnixSeconds): boolean {
    const own = this.#byNode.get(node)
    if (!state || !own?.signers.some((key) => state.isNodeCompromised?.(key))) return false
    if (signsAlone({ own, state }) || state.isCertificateRevoked(own.serial)) return false
    const verdict = state.checkCertificate(own.envelope, own.subject, now)
    return 'refused' in verdict && verdict.refused === 'certificate-invalid'
  }

  #add(envelope: Uint8Array): void {
    const { body, signatures } = decodeEnvelope(envelope)
    const certificate = decodeCertificate(body)
    const signers = signatures.map(({ publicKey }) => publicKey)
    this.#byNode.set(nodeIdOf(certificate.subject), { ...certificate, envelope, signers })
  }
}
