import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** The interval of hellos to the voters that do not lead. It is well below `LEASE_SILENT_MS`. */
const LEASE_GREETING_MS = 3_000
/** The link id of a hello that only makes the client known, and starts no session. */
export const GREETING_LINK = 0

/**
 * Schedules a lease client's hellos to the voters that do not lead. A voter that becomes the leader
 * welcomes all clients that it knows, so they need not wait for the old leader's timeout.
 */
export class VoterGreetings {
  readonly #greetedAt = new Map<NodeId, MonotonicMs>()
  /** The greeted voters whose latest response was that they do not lead. */
  readonly #followers = new Set<NodeId>()

  /** Greets the voters that are due. `greet` returns false if it could not send. */
  greet(voters: readonly NodeId[], now: MonotonicMs, greet: (node: NodeId) => boolean): void {
    for (const node of this.#greetedAt.keys()) if (!voters.includes(node)) this.forget(node)
    for (const node of voters) {
      const isDue = now >= (this.#greetedAt.get(node) ?? -Infinity) + LEASE_GREETING_MS
      if (isDue && greet(node)) this.#greetedAt.set(node, now)
    }
  }

  /** Records that a node has said that it does not lead. */
  refused(node: NodeId): void {
    if (this.#greetedAt.has(node)) this.#followers.add(node)
  }

  /**
   * Records a node's welcome, and returns true if the node has started to lead since its last
   * response. A deposed leader that has not noticed yet also welcomes, and must not be followed.
   */
  welcomed(node: NodeId): boolean {
    return this.#followers.delete(node)
  }

  /** Forgets a node, as that node forgets this client when their connection ends. */
  forget(node: NodeId): void {
    this.#greetedAt.delete(node)
    this.#followers.delete(node)
  }
}
