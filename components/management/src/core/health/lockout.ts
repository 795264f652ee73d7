/** Detects that the members will not readmit a node by themselves, as after a long absence. */
import type { Finding } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'
import { FINDINGS } from './findings.ts'

/** How long a refusal must stand. It leaves time to fetch the new keys from a witness. */
const REFUSED_MS_MIN = 15_000
/** How long a refusal is remembered. Members are dialled at least twice a minute. */
const REFUSAL_MEMORY_MS = 120_000
/** A node that had a connection this recently has not missed a rotation, but its peer may have. */
const RECENTLY_CONNECTED_MS = 600_000

/** The values of `token create --type`. A token of another type would change the node's rights. */
const TOKEN_TYPES: Readonly<Record<string, string>> = {
  'sclerotium-dedicated': 'full',
  rhizomorph: 'light',
  hypha: 'client',
}

export interface OwnCertificate {
  readonly nodeType: string
  readonly roles: readonly string[]
  readonly isPastRenewal: boolean
}

export class Lockout {
  #connectedAt = -Infinity
  #refused: { readonly since: MonotonicMs; readonly last: MonotonicMs } | undefined
  /** When a peer last found this node's certificate invalid. */
  #invalidAt = -Infinity
  #renewedAt = -Infinity
  /** When a peer last distrusted this node, unless a member has been connected since. */
  #distrustedAt = -Infinity

  /** Reports that this node has a new certificate. */
  renewed(now: MonotonicMs): void {
    this.#invalidAt = -Infinity
    this.#renewedAt = now
  }

  /** Reports that a member is connected. */
  connected(now: MonotonicMs): void {
    this.#connectedAt = now
    this.#refused = undefined
    this.#distrustedAt = -Infinity
  }

  /** Reports that a peer refused this node. */
  refused(reason: string, now: MonotonicMs): void {
    // A refusal of the former certificate can arrive after the renewal.
    if (reason === 'certificate-invalid' && now - this.#renewedAt >= REFUSED_MS_MIN)
      this.#invalidAt = now
    if (reason === 'distrusted') this.#distrustedAt = now
    if (reason !== 'wrong-network' && reason !== 'stale-key-chain') return
    this.#refused = { since: this.#refusedSince(now) ?? now, last: now }
  }

  warning(own: OwnCertificate, now: MonotonicMs): Finding | undefined {
    const type = TOKEN_TYPES[own.nodeType] ?? own.nodeType
    const options = [`--type ${type}`, ...own.roles.map((one) => `--role ${one}`)].join(' ')
    if (now - this.#invalidAt <= REFUSAL_MEMORY_MS)
      return FINDINGS['certificate-refused']({ options })
    if (now - this.#distrustedAt <= REFUSAL_MEMORY_MS) return FINDINGS.distrusted()
    if (now - this.#connectedAt < RECENTLY_CONNECTED_MS) return undefined
    if (own.isPastRenewal) return FINDINGS['past-renewal']({ options })
    if (now - (this.#refusedSince(now) ?? now) < REFUSED_MS_MIN) return undefined
    return FINDINGS['keys-refused']({ options })
  }

  #refusedSince(now: MonotonicMs): MonotonicMs | undefined {
    const refused = this.#refused
    return refused && now - refused.last <= REFUSAL_MEMORY_MS ? refused.since : undefined
  }
}
