/** Asks those who say that they are ahead, one at a time and in turn: any of them may lie. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import { send, type Context } from './effects.ts'

/** Questions in vain after which a peer has to say it again. */
const TRIES_MAX = 3

export class CatchUp {
  deadline: MonotonicMs | undefined
  readonly #context: Context
  /** The next to be asked first. */
  readonly #ahead = new Map<NodeId, { height: number; tries: number }>()
  #asked: NodeId | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /**
   * Who is no member here may be one by now. `isUrgent` is false if the votes that are under way
   * will probably do.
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

  /** Its answer has brought this node further. */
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
