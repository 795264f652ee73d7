import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** The lifetime of a token, as the specification of links requires. */
export const TOKEN_MS = 10_000
/** The maximum number of unspent tokens per node. */
export const TOKENS_PER_NODE_MAX = 32
/** The maximum number of unspent tokens in total. */
export const TOKENS_MAX = 1_024

/** What a token authorizes. */
export interface Introduction {
  /** The node that may spend it. */
  readonly node: NodeId
  readonly token: Uint8Array
  /** The purpose of the channel. */
  readonly purpose: string
  /** The destination, if the token is for relaying. */
  readonly relayTo?: NodeId
}

/** The unspent tokens. Each is valid once, for one node, for 10 s. */
export class Introductions {
  /** The tokens by session or relay ID, oldest first. */
  readonly #open = new Map<string, Introduction & { readonly until: MonotonicMs }>()

  get size(): number {
    return this.#open.size
  }

  /** @returns false if there are too many tokens, or one with this key exists */
  add(key: string, introduction: Introduction, now: MonotonicMs): boolean {
    this.#expire(now)
    if (this.#open.has(key) || this.#open.size >= TOKENS_MAX) return false
    const ofNode = [...this.#open.values()].filter(({ node }) => node === introduction.node)
    if (ofNode.length >= TOKENS_PER_NODE_MAX) return false
    this.#open.set(key, { ...introduction, until: now + TOKEN_MS })
    return true
  }

  /** Spends a token, whether or not the proof then succeeds. Other nodes cannot spend it. */
  take(key: string, node: NodeId, now: MonotonicMs): Introduction | undefined {
    this.#expire(now)
    const found = this.#open.get(key)
    if (found?.node !== node) return undefined
    this.#open.delete(key)
    return found
  }

  /** Invalidates the tokens of a node that is no longer authorized. */
  drop(node: NodeId): void {
    for (const [key, one] of this.#open) if (one.node === node) this.#open.delete(key)
  }

  #expire(now: MonotonicMs): void {
    for (const [key, { until }] of this.#open) {
      if (until > now) return // the remaining ones are newer
      this.#open.delete(key)
    }
  }
}
