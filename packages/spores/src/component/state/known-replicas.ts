import type { Membership, NodeType } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { join } from 'node:path'

/** Returns whether nodes of this type replicate the shared state. */
export function keepsState(nodeType: NodeType): boolean {
  return nodeType === 'sclerotium-dedicated' || nodeType === 'sclerotium-dynamic'
}

/** Returns the directory of a node's replica of the shared state. */
export function primaryFolder(dataFolder: string): string {
  return join(dataFolder, 'raft')
}

/** The members that may be replicas, according to their certificates when they last connected. */
export class KnownReplicas {
  readonly #nodes = new Set<NodeId>()

  constructor(membership: Pick<Membership, 'node' | 'status' | 'addEventListener'>) {
    const { network, members } = membership.status()
    if (network !== undefined && keepsState(network.certificate.nodeType)) {
      this.#nodes.add(membership.node)
    }
    for (const { node, nodeType } of members) this.#take(node, nodeType)
    membership.addEventListener('member:proven', ({ detail: { node, nodeType } }) => {
      this.#take(node, nodeType)
    })
    membership.addEventListener('certificate:renewed', ({ detail: { certificate } }) => {
      this.#take(membership.node, certificate.nodeType)
    })
    membership.addEventListener('member:revoked', ({ detail: { node } }) => {
      if (node !== undefined) this.#nodes.delete(node)
    })
  }

  has(node: NodeId): boolean {
    return this.#nodes.has(node)
  }

  #take(node: NodeId, nodeType: NodeType): void {
    if (keepsState(nodeType)) this.#nodes.add(node)
    else this.#nodes.delete(node)
  }
}
