/** What a node knows when a peer refuses it as revoked. */
export interface RevokedRefusal {
  /** The peer, whose key its connection has authenticated. It need not be a member. */
  readonly by: string | undefined
  /** True if this node has a signed fact that revokes it. */
  readonly hasFact: boolean
  /** The full nodes that this node knows. */
  readonly authorities: readonly string[]
}

/**
 * Decides whether a node believes that it is revoked. Anybody can refuse it with that reason, so it
 * needs the signed fact. An older release sends none, and under a quorum policy the fact counts
 * only with a decision that the node no longer receives. It therefore also believes more full nodes
 * than a quorum can have faulty ones, and at least two.
 */
export class OwnRevocation {
  readonly #refusers = new Set<string>()
  #isBelieved = false

  get isBelieved(): boolean {
    return this.#isBelieved
  }

  refused({ by, hasFact, authorities }: RevokedRefusal): void {
    if (by !== undefined && authorities.includes(by)) this.#refusers.add(by)
    const count = authorities.filter((one) => this.#refusers.has(one)).length
    const faulty = Math.max(1, Math.floor((authorities.length - 1) / 3))
    this.#isBelieved ||= hasFact || count > faulty
  }

  /** Reports that a peer has accepted this node, which takes back its earlier refusal. */
  accepted(by: string): void {
    this.#refusers.delete(by)
  }

  /** Reports that this node has a new certificate, which no earlier refusal concerned. */
  rejoined(): void {
    this.#refusers.clear()
    this.#isBelieved = false
  }
}
