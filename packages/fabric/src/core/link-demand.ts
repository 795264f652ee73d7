/**
 * Decides which links are needed while their number is limited: those that the limit names, those
 * that a message waits for, and those that broke while they were in use.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** Replaces the full mesh in a large network. */
export interface LinkLimit {
  /** The peers that are dialled and stay connected even if nothing is sent to them. */
  readonly keep: readonly NodeId[]
  /** Returns true if a peer without a link is believed to be running, and so is worth a dial. */
  isAlive(peer: NodeId): boolean
}

export class LinkDemand {
  readonly #idleMs: number
  #limit: LinkLimit | undefined
  #keep: ReadonlySet<NodeId> = new Set()
  /** When each link last carried a message. */
  readonly #usedAt = new Map<NodeId, MonotonicMs>()
  readonly #awaited = new Set<NodeId>()
  /** The peers whose link broke or could not be opened. They are unreachable until it is back. */
  readonly #lost = new Set<NodeId>()

  constructor(idleMs: number) {
    this.#idleMs = idleMs
  }

  get isLimited(): boolean {
    return this.#limit !== undefined
  }

  limit(limit: LinkLimit | undefined): void {
    this.#limit = limit
    this.#keep = new Set(limit?.keep)
    if (limit === undefined) this.#lost.clear()
  }

  /** Returns true if the peer should be dialled while it has no link. */
  isWanted(peer: NodeId): boolean {
    if (this.#limit === undefined || this.#keep.has(peer)) return true
    return this.#awaited.has(peer) || this.#lost.has(peer)
  }

  /** Returns true if a message to this unlinked peer should wait for a new link. */
  isOnDemand(peer: NodeId): boolean {
    return this.#limit?.isAlive(peer) === true && !this.#lost.has(peer)
  }

  isIdle(peer: NodeId, now: MonotonicMs): boolean {
    return !this.isWanted(peer) && this.#unusedMs(peer, now) >= this.#idleMs
  }

  /** The peers that a message waits for. */
  get awaited(): ReadonlySet<NodeId> {
    return this.#awaited
  }

  wait(peer: NodeId): void {
    this.#awaited.add(peer)
  }

  used(peer: NodeId, now: MonotonicMs): void {
    this.#usedAt.set(peer, now)
  }

  up(peer: NodeId, now: MonotonicMs): void {
    this.#awaited.delete(peer)
    this.#lost.delete(peer)
    this.used(peer, now)
  }

  down(peer: NodeId, now: MonotonicMs): void {
    // The other end closes a link only when it has been unused for twice as long.
    const wasInUse = this.#keep.has(peer) || this.#unusedMs(peer, now) < this.#idleMs / 2
    if (wasInUse) this.failed(peer)
    this.#usedAt.delete(peer)
  }

  /** Notes that a dial has ended without a link. */
  failed(peer: NodeId): void {
    this.#awaited.delete(peer)
    if (this.#limit !== undefined) this.#lost.add(peer)
  }

  /** Stops dialling the lost peers that are no longer alive. */
  prune(): void {
    for (const peer of this.#lost) if (this.#limit?.isAlive(peer) !== true) this.#lost.delete(peer)
  }

  #unusedMs(peer: NodeId, now: MonotonicMs): number {
    return now - (this.#usedAt.get(peer) ?? -Infinity)
  }
}
