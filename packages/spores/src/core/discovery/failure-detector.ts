/**
 * Decides when to probe a watched node and when to claim that it is away, as in SWIM (Das et al.,
 * DSN 2002). It counts ticks instead of time, so a slow observer becomes more patient instead of
 * blaming others, which is the aim of Lifeguard (Dadgar et al., 2018).
 */
import type { NodeId } from '@mycelium/interface'

/** After this many ticks without a sign of life, a node is pinged on every tick. */
const PING_TICKS = 3
/** From this tick on, other peers are asked to ping it too, in case only one path is broken. */
const INDIRECT_TICKS = 4
/** It is claimed to be away this many ticks after the first ping or the loss of its link. */
export const SUSPECT_TICKS = 5
const CLAIM_TICKS = PING_TICKS + SUSPECT_TICKS
/** The patience doubles with each claim since the last direct contact, at most this many times. */
const DOUBLINGS_MAX = 5

export interface Verdict {
  readonly node: NodeId
  readonly action: 'ping' | 'ping-indirectly' | 'claim'
}

export class FailureDetector {
  /** The ticks since the last sign of life of each watched node. */
  #quiet = new Map<NodeId, number>()
  /** Counts claims, so that a live node that this one cannot reach is not accused in a loop. */
  readonly #claims = new Map<NodeId, number>()

  watch(nodes: readonly NodeId[]): void {
    this.#quiet = new Map(nodes.map((node) => [node, this.#quiet.get(node) ?? 0]))
  }

  heard(node: NodeId, how: 'directly' | 'indirectly'): void {
    if (this.#quiet.has(node)) this.#quiet.set(node, 0)
    if (how === 'directly') this.#claims.delete(node)
  }

  lostLink(node: NodeId): void {
    const quiet = this.#quiet.get(node)
    if (quiet !== undefined) this.#quiet.set(node, Math.max(quiet, PING_TICKS))
  }

  forget(node: NodeId): void {
    this.#quiet.delete(node)
    this.#claims.delete(node)
  }

  tick(): Verdict[] {
    const verdicts: Verdict[] = []
    for (const [node, before] of this.#quiet) {
      const quiet = before + 1
      const claims = this.#claims.get(node) ?? 0
      this.#quiet.set(node, quiet)
      if (quiet >= CLAIM_TICKS * 2 ** Math.min(claims, DOUBLINGS_MAX)) {
        this.#quiet.delete(node)
        this.#claims.set(node, claims + 1)
        verdicts.push({ node, action: 'claim' })
      } else if (quiet >= PING_TICKS) {
        verdicts.push({ node, action: quiet >= INDIRECT_TICKS ? 'ping-indirectly' : 'ping' })
      }
    }
    return verdicts
  }
}
