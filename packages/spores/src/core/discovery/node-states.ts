/** Turns the claims in the book into the states that users see. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Row } from './book.ts'
import { type NodeState, OFFLINE_MS, REFUTE_TICKS, TICK_MS } from './gossip-model.ts'

/** So many ticks before it shows a node as away, this node asks a peer for the refutation. */
const CHECK_TICKS_LEFT = 2

interface Absence {
  state: NodeState
  readonly since: MonotonicMs
  /** The version of the entry that the claim is about. */
  readonly version: number
  /** The ticks for which the node still counts as alive, so that it can refute the claim. */
  ticksLeft: number
}

export class NodeStates {
  /** The nodes whose row does not claim that they are alive. */
  readonly #absences = new Map<NodeId, Absence>()

  /** Returns the state of a node that is in the book. */
  of(node: NodeId): NodeState {
    return this.#absences.get(node)?.state ?? 'alive'
  }

  /** Follows a row that was just written. */
  update({ entry, claim, since }: Row, isNew: boolean, now: MonotonicMs): void {
    const { node, version } = entry
    if (claim === 'alive') return this.forget(node)
    // A node that has just joined may hear a claim that is about to be refuted.
    const isFresh = claim === 'away' && now - since < REFUTE_TICKS * TICK_MS
    const isAlive = isNew ? isFresh : this.of(node) === 'alive'
    const state = isAlive ? 'alive' : stateAt(since, now)
    // A claim about a newer version shows that the node has refuted the earlier claim.
    const before = this.#absences.get(node)
    const ticksLeft = before?.version === version ? before.ticksLeft : REFUTE_TICKS
    this.#absences.set(node, { state, since, version, ticksLeft })
  }

  forget(node: NodeId): void {
    this.#absences.delete(node)
  }

  /** True if a node is about to be shown as away, and no refutation has arrived. */
  get isRefutationOverdue(): boolean {
    return [...this.#absences.values()].some(
      ({ state, ticksLeft }) => state === 'alive' && ticksLeft === CHECK_TICKS_LEFT,
    )
  }

  /** Returns the nodes whose state has changed. */
  tick(now: MonotonicMs): NodeId[] {
    const changed: NodeId[] = []
    for (const [node, absence] of this.#absences) {
      if (absence.state === 'alive' && --absence.ticksLeft > 0) continue
      const state = stateAt(absence.since, now)
      if (state !== absence.state) changed.push(node)
      absence.state = state
    }
    return changed
  }
}

function stateAt(since: MonotonicMs, now: MonotonicMs): NodeState {
  return now - since >= OFFLINE_MS ? 'offline' : 'away'
}
