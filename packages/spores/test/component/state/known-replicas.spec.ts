import type { Membership, MembershipEvents, MemberSession, NodeType } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { describe, expect, it } from 'vitest'
import { KnownReplicas } from '../../../src/component/state/known-replicas.ts'

const [A, B, C, SELF] = ['a', 'b', 'c', 'self'] as NodeId[] as [NodeId, NodeId, NodeId, NodeId]

const session = (node: NodeId, nodeType: NodeType): MemberSession => {
  return { node, nodeType, roles: [], score: 500, isDegraded: false, certificateUntil: 0 }
}

/** A fake membership whose members and events the test controls. */
class Said extends TypedTarget<MembershipEvents> {
  readonly node = SELF
  readonly #members: readonly MemberSession[]
  readonly #own: NodeType

  constructor(own: NodeType, members: readonly MemberSession[] = []) {
    super()
    this.#own = own
    this.#members = members
  }

  status(): ReturnType<Membership['status']> {
    const network = { certificate: { nodeType: this.#own } }
    return { network, members: this.#members } as unknown as ReturnType<Membership['status']>
  }

  proven(node: NodeId, nodeType: NodeType): void {
    this.emit('member:proven', session(node, nodeType))
  }

  revoked(node: NodeId): void {
    this.emit('member:revoked', { node, reason: 'left' })
  }
}

describe('known replicas', () => {
  it('are the nodes, including this one, whose proven node type may hold a replica', () => {
    const said = new Said('sclerotium-dynamic', [session(A, 'sclerotium-dedicated')])
    const replicas = new KnownReplicas(said)
    said.proven(B, 'hypha')
    expect([SELF, A, B, C].map((node) => replicas.has(node))).toEqual([true, true, false, false])
  })

  it('change with a new certificate, and with a revocation', () => {
    const said = new Said('rhizomorph')
    const replicas = new KnownReplicas(said)
    said.proven(A, 'sclerotium-dynamic')
    said.proven(B, 'sclerotium-dynamic')
    said.proven(B, 'rhizomorph')
    said.revoked(A)
    expect([SELF, A, B].map((node) => replicas.has(node))).toEqual([false, false, false])
  })
})
