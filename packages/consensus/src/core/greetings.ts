/**
 * Tracks the peers that have not reported their height since connecting. A transport may lose the
 * first messages of a connection, and in an idle log nothing else tells a node that it is behind.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Context } from './effects.ts'

/**
 * How often a greeting is repeated, with doubling delays: four minutes by default. A peer may
 * follow no log at all.
 */
const REPEATS_MAX = 8

export class Greetings {
  readonly #context: Context
  readonly #unheard = new Map<NodeId, { readonly at: MonotonicMs; readonly repeats: number }>()

  constructor(context: Context) {
    this.#context = context
  }

  get deadline(): MonotonicMs {
    return Math.min(...Array.from(this.#unheard.values(), ({ at }) => at))
  }

  expect(peer: NodeId, repeats = 0): void {
    const { now, viewMs } = this.#context
    this.#unheard.set(peer, { at: now.monotonicMs + viewMs * 2 ** repeats, repeats })
  }

  /**
   * Stops waiting for a peer.
   * @returns whether it was expected
   */
  end(peer: NodeId): boolean {
    return this.#unheard.delete(peer)
  }

  /** Returns the peers that are due to be greeted again. */
  takeDue(): NodeId[] {
    const due = [...this.#unheard].filter(([, { at }]) => at <= this.#context.now.monotonicMs)
    for (const [peer, { repeats }] of due) {
      if (repeats + 1 < REPEATS_MAX) this.expect(peer, repeats + 1)
      else this.end(peer)
    }
    return due.map(([peer]) => peer)
  }
}
