/**
 * Fetches missed heights from peers that claim to be ahead. It asks one at a time, in turn, because
 * any of them may be Byzantine.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import { send, type Context } from './effects.ts'

/** After this many useless requests, a peer is ignored until it claims a lead again. */
const TRIES_MAX = 3

export class CatchUp {
  deadline: MonotonicMs | undefined
  readonly #context: Context
  /** The peers that claim to be ahead, the next one to ask first. */
  readonly #ahead = new Map<NodeId, { height: number; tries: number }>()
  #asked: NodeId | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /**
   * Notes that a peer is ahead. Non-members count too, because they may be members by now.
   * `isUrgent` is false if the votes in flight will probably suffice.
   */
  hear(
    from: NodeId,
    height: number,
    { isMember, isUrgent }: { readonly isMember: boolean; readonly isUrgent: boolean },
  ): void {
    if (!isMember && !this.#ahead.has(from) && this.#ahead.size >= MEMBERS_MAX) return
    this.#ahead.set(from, {
      height: Math.max(height, this.#ahead.get(from)?.height ?? 0),
      tries: 0,
    })
    if (this.#asked !== undefined) return
    const { now, viewMs } = this.#context
    const at = now.monotonicMs + (isUrgent ? 0 : viewMs / 10)
    this.deadline = Math.min(at, this.deadline ?? at)
  }

  /** Notes that a peer's response advanced this node. */
  helped(from: NodeId): void {
    const peer = this.#ahead.get(from)
    if (peer !== undefined) peer.tries = 0
    if (from === this.#asked) this.deadline = this.#context.now.monotonicMs
  }

  act(height: number): void {
    const { now, viewMs } = this.#context
    const isDue = now.monotonicMs >= (this.deadline ?? Infinity)
    for (const [node, peer] of this.#ahead) {
      if (peer.height <= height || (isDue && peer.tries === TRIES_MAX)) this.#ahead.delete(node)
    }
    const [next] = this.#ahead
    if (next === undefined) this.deadline = this.#asked = undefined
    if (next === undefined || !isDue) return
    const [node, peer] = next
    this.#ahead.delete(node)
    this.#ahead.set(node, { ...peer, tries: peer.tries + 1 })
    this.#asked = node
    this.deadline = now.monotonicMs + viewMs
    send(this.#context, [node], { type: 'ask', height })
  }
}
