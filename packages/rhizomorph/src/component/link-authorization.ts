import {
  type Membership,
  nodeIdOf,
  publicKeyIn,
  publicKeyOf,
  type UnixSeconds,
} from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import type { LinkTrust } from '../node-types.ts'

type Members = Pick<Membership, 'node' | 'state' | 'status' | 'isLockedOut' | 'lastCertificates'>

/**
 * Decides which nodes may have links. A member that has authenticated to this node is authorized
 * until it is revoked or locked out, or its certificate expires or is revoked. That holds while it
 * is disconnected and after a restart, so that host processes keep their channels to it.
 */
export class LinkAuthorization implements LinkTrust {
  readonly #clock: Clock
  readonly #membership: Members
  /** When each node's most recently presented certificate expires. */
  readonly #until = new Map<NodeId, UnixSeconds>()

  constructor(
    { clock }: { readonly clock: Clock },
    membership: Members & Pick<Membership, 'addEventListener'>,
  ) {
    this.#clock = clock
    this.#membership = membership
    for (const [node, { notAfter }] of membership.lastCertificates ?? [])
      this.#until.set(node, notAfter)
    this.#refresh()
    membership.addEventListener('member:proven', ({ detail: { node, certificateUntil } }) => {
      this.#until.set(node, certificateUntil)
    })
  }

  get standings(): readonly { readonly node: NodeId; readonly until: number }[] {
    this.#refresh()
    return [...this.#until]
      .filter(([node]) => this.mayLink(node))
      .map(([node, until]) => ({ node, until: until * 1_000 }))
  }

  nodeOf(publicKey: Uint8Array): NodeId {
    return nodeIdOf(publicKey)
  }

  keyOf(node: NodeId): Uint8Array | undefined {
    return publicKeyIn(node)
  }

  mayLink(node: NodeId): boolean {
    const { state, lastCertificates } = this.#membership
    if (state?.isNodeRevoked(publicKeyOf(node)) !== false) return false
    const last = lastCertificates?.get(node)
    if (last && state.isCertificateRevoked(last.serial)) return false
    if (this.#membership.isLockedOut?.(node)) return false
    if (node === this.#membership.node || this.#isValid(node)) return true
    this.#refresh() // it may have a new certificate
    return this.#isValid(node)
  }

  #isValid(node: NodeId): boolean {
    return (this.#until.get(node) ?? 0) * 1_000 > this.#clock.unixMs()
  }

  /** Records the certificate expiry of each connected member. */
  #refresh(): void {
    for (const { node, certificateUntil } of this.#membership.status().members) {
      this.#until.set(node, certificateUntil)
    }
  }
}
