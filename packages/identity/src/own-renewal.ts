import type { Clock, Logger } from '@mycelium/interface'
import { RENEWAL_RETRY_MS } from './constants.ts'
import type { Crypto } from './core/model.ts'
import { canCertifyItselfInstead, isRenewalDue } from './core/renewal.ts'
import { unixSecondsOf } from './handshake-run.ts'
import type { NetworkRecords } from './network-records.ts'

export interface OwnRenewalDeps {
  readonly records: NetworkRecords
  readonly clock: Clock
  readonly crypto: Crypto
  readonly logger: Logger
  readonly renew: () => Promise<void>
}

/** Decides when a node renews its certificate unasked. It logs failures. */
export class OwnRenewal {
  readonly #deps: OwnRenewalDeps
  #retryAt = 0
  /** Set while an invalid certificate is being replaced. It never rejects. */
  replacing: Promise<void> | undefined

  constructor(deps: OwnRenewalDeps) {
    this.#deps = deps
  }

  /** Renews a certificate that is old, not yet valid, or invalid. Call it periodically. */
  sweep(): void {
    this.replaceInvalid()
    const { clock } = this.#deps
    if (clock.now() < this.#retryAt || !this.#isDue()) return
    this.#retryAt = clock.now() + RENEWAL_RETRY_MS
    void this.#renew()
  }

  /** Allows the next renewal at once, because the clock may be corrected at any moment. */
  renewed(): void {
    if (!this.#isDue()) this.#retryAt = 0
  }

  /**
   * Replaces the certificate of an authority that signs alone, if its signer was compromised. Any
   * other member needs a token, because a thief may have admitted it.
   *
   * @param init - `isRefused` is true if a peer has found the certificate invalid
   */
  replaceInvalid(init: { readonly isRefused?: boolean } = {}): void {
    const { records, crypto, clock } = this.#deps
    const { member } = records
    if (!member || this.replacing || !canCertifyItselfInstead(crypto, member)) return
    const { state, certificate, own } = member
    const verdict = state.checkCertificate(certificate, own.subject, unixSecondsOf(clock))
    const isInvalid = 'refused' in verdict && verdict.refused === 'certificate-invalid'
    if (!isInvalid && !init.isRefused) return
    this.replacing = this.#renew().finally(() => {
      this.replacing = undefined
    })
  }

  #isDue(): boolean {
    const { records, clock } = this.#deps
    return records.member !== undefined && isRenewalDue(records.member, unixSecondsOf(clock))
  }

  #renew(): Promise<void> {
    return this.#deps.renew().catch((error: unknown) => {
      this.#deps.logger.log('warn', 'certificate:not-renewed', { why: String(error) })
    })
  }
}
