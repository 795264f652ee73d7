import type { NodeId } from '@mycelium/interface'
import type { Directory, NodeDescription, Offer } from '../contract/node-context.ts'

/** What the nodes of a test network have announced. Every node sees a change at once. */
export class MemoryDirectory {
  readonly #descriptions = new Map<NodeId, NodeDescription>()
  readonly #offers = new Map<NodeId, readonly Offer[]>()
  readonly #watchers = new Set<{ changed: () => void; signal: AbortSignal }>()

  get nodes(): (NodeDescription & { readonly node: NodeId })[] {
    return [...this.#descriptions].map(([node, description]) => ({ ...description, node }))
  }

  announce(node: NodeId, description: NodeDescription): void {
    this.#descriptions.set(node, description)
    this.#tell()
  }

  offer(node: NodeId, offers: readonly Offer[]): void {
    if (JSON.stringify(offers) === JSON.stringify(this.#offers.get(node) ?? [])) return
    this.#offers.set(node, structuredClone(offers))
    this.#tell()
  }

  remove(node: NodeId): void {
    this.#descriptions.delete(node)
    this.#offers.delete(node)
    this.#tell()
  }

  /** Returns the directory of one node, given which nodes it reaches. */
  viewWith(isReached: (node: NodeId) => boolean): Directory {
    return {
      node: (node) => this.#descriptions.get(node),
      offersOf: (service) =>
        [...this.#offers].flatMap(([node, offers]) =>
          offers
            .filter((offer) => offer.service === service)
            .map((offer) => ({ endpoints: [], ...offer, node, isReached: isReached(node) })),
        ),
      watch: (changed, signal) => void this.#watchers.add({ changed, signal }),
    }
  }

  #tell(): void {
    for (const watcher of this.#watchers) {
      if (watcher.signal.aborted) this.#watchers.delete(watcher)
      else watcher.changed()
    }
  }
}
