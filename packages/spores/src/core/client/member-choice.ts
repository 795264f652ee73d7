/** Chooses the replica for requests that any replica can serve. */
import type { NodeId, Random } from '@mycelium/interface'

/** Picks a replica at random to spread the load, and stays with it as long as it works. */
export class MemberChoice {
  readonly #random: Pick<Random, 'below'>
  readonly #failed = new Set<NodeId>()
  #member: NodeId | undefined
  #hasSeenPreferred = false

  constructor(random: Pick<Random, 'below'>) {
    this.#random = random
  }

  /**
   * @param nodes - the reachable replicas
   * @param preferred - this node, which is chosen if possible
   * @returns undefined if there is none, or all have failed since the last success. The next call
   * tries them all again.
   */
  pick(nodes: readonly NodeId[], preferred?: NodeId): NodeId | undefined {
    // A node that becomes a working replica turns to itself once. A watch would otherwise stall
    // for seconds when the machine that it first chose loses power.
    if (preferred === undefined) this.#hasSeenPreferred = false
    if (!this.#hasSeenPreferred && preferred !== undefined && nodes.includes(preferred)) {
      this.#hasSeenPreferred = true
      this.#member = undefined
    }
    if (this.#member !== undefined && nodes.includes(this.#member)) return this.#member
    const left = nodes.filter((node) => !this.#failed.has(node))
    if (left.length === 0) {
      this.#failed.clear()
      return undefined
    }
    const isPreferred = preferred !== undefined && left.includes(preferred)
    this.#member = isPreferred ? preferred : left[this.#random.below(left.length)]
    return this.#member
  }

  /** Records that a replica did not respond or was behind, so that another is picked. */
  failed(node: NodeId): void {
    this.#failed.add(node)
    if (node === this.#member) this.#member = undefined
  }

  worked(): void {
    if (this.#failed.size > 0) this.#failed.clear()
  }
}
