/** Turns the claims in the book into the states that users see. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Row } from './book.ts'
import { type NodeState, OFFLINE_MS, REFUTE_TICKS, TICK_MS } from './gossip-model.ts'

interface Absence {
  state: NodeState
  readonly since: MonotonicMs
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
    const { node } = entry
    if (claim === 'alive') return this.forget(node)
    // A node that has just joined may hear a claim that is about to be refuted.
    const isFresh = claim === 'away' && now - since < REFUTE_TICKS * TICK_MS
    const isAlive = isNew ? isFresh : this.of(node) === 'alive'
    const ticksLeft = this.#absences.get(node)?.ticksLeft ?? REFUTE_TICKS
    this.#absences.set(node, { state: isAlive ? 'alive' : stateAt(since, now), since, ticksLeft })
  }

  forget(node: NodeId): void {
    this.#absences.delete(node)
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
