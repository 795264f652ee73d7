import {
  type Membership,
  nodeIdOf,
  publicKeyIn,
  publicKeyOf,
  type UnixSeconds,
} from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import type { LinkTrust } from '../node-channels.ts'

/**
 * Which nodes may have links: members that proved themselves to this node, until the certificate
 * with which they did expires, or they are revoked. Whether they are connected now does not matter.
 */
export class LinkAuthorization implements LinkTrust {
  readonly #clock: Clock
  readonly #membership: Pick<Membership, 'node' | 'state' | 'status'>
  /** When the last certificate that a node showed expires. */
  readonly #until = new Map<NodeId, UnixSeconds>()

  constructor(
    { clock }: { readonly clock: Clock },
    membership: Pick<Membership, 'node' | 'state' | 'status' | 'addEventListener'>,
  ) {
    this.#clock = clock
    this.#membership = membership
    this.#look()
    membership.addEventListener('member:proven', ({ detail: { node, certificateUntil } }) => {
      this.#until.set(node, certificateUntil)
    })
  }

  get standings(): readonly { readonly node: NodeId; readonly until: number }[] {
    this.#look()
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
    if (this.#membership.state?.isNodeRevoked(publicKeyOf(node)) !== false) return false
    if (node === this.#membership.node || this.#isValid(node)) return true
    this.#look() // it may have a new certificate
    return this.#isValid(node)
  }

  #isValid(node: NodeId): boolean {
    return (this.#until.get(node) ?? 0) * 1_000 > this.#clock.unixMs()
  }

  /** Those that are connected now. */
  #look(): void {
    for (const { node, certificateUntil } of this.#membership.status().members) {
      this.#until.set(node, certificateUntil)
    }
  }
}
