/**
 * Gossip of node addresses, without I/O. Each member announces its own addresses with an increasing
 * version, and all members forward newer announcements.
 *
 * Announcements are not authenticated: a wrong address only leads to a node that cannot prove the
 * expected identity.
 */
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'

/** The addresses of one node. */
export interface Announcement {
  readonly node: NodeId
  /** Increases with each announcement. It is at least the Unix time of its creation, in ms. */
  readonly version: number
  /** Multiaddrs. */
  readonly addresses: readonly string[]
}

export type PeerBookInput =
  /** This node's addresses, given at startup and whenever they change. */
  | { readonly type: 'self'; readonly addresses: readonly string[] }
  | { readonly type: 'up'; readonly peer: NodeId }
  | { readonly type: 'down'; readonly peer: NodeId }
  | {
      readonly type: 'told'
      readonly by: NodeId
      readonly announcements: readonly Announcement[]
    }
  /** The node is no longer a member. */
  | { readonly type: 'forget'; readonly node: NodeId }
  | { readonly type: 'tick' }

export type PeerBookEffect =
  /** Sends announcements, best effort. Lost ones are repeated later. */
  | {
      readonly type: 'tell'
      readonly to: NodeId
      readonly announcements: readonly Announcement[]
    }
  | { readonly type: 'learn'; readonly node: NodeId; readonly addresses: readonly string[] }
  /** The address book has changed and should be persisted. */
  | { readonly type: 'changed' }

/** The maximum number of other nodes in the address book. */
export const PEERS_MAX = 1_024
/**
 * The maximum number of announcements in a message. Each has at most {@link ADDRESSES_MAX}
 * addresses of {@link ADDRESS_CHARS_MAX} characters.
 */
export const ANNOUNCEMENTS_MAX = 32
export const ADDRESSES_MAX = 16
export const ADDRESS_CHARS_MAX = 256
/**
 * The anti-entropy interval: how often one connected peer is sent the whole address book. A shorter
 * interval repairs losses sooner but uses more bandwidth.
 */
export const REPEAT_MS = 10_000
/** Versions further ahead of the local clock are rejected, since they could never be superseded. */
export const AHEAD_MS_MAX = 86_400_000

export interface PeerBookTime {
  readonly now: MonotonicMs
  readonly unixMs: UnixMs
}

/** The address book of a node, and the state machine that gossips it. */
export class PeerBook {
  readonly #self: NodeId
  readonly #known = new Map<NodeId, Announcement>()
  readonly #connected = new Set<NodeId>()
  #own: Announcement | undefined
  #repeatAt: MonotonicMs | undefined
  /** The round-robin index of the peer that receives the whole address book next. */
  #turn = 0

  /** @param kept - {@link others} from the previous run; entries beyond the limit are ignored */
  constructor(self: NodeId, kept: readonly Announcement[] = []) {
    this.#self = self
    for (const one of kept.slice(0, PEERS_MAX)) this.#known.set(one.node, one)
    this.#known.delete(self)
  }

  /** All announcements, including this node's. */
  get announcements(): readonly Announcement[] {
    return [...(this.#own ? [this.#own] : []), ...this.#known.values()]
  }

  /**
   * The announcements to persist. This node's is left out: its key and id may change by the next
   * run.
   */
  get others(): readonly Announcement[] {
    return [...this.#known.values()]
  }

  addressesOf(node: NodeId): readonly string[] {
    return this.#known.get(node)?.addresses ?? []
  }

  nextDeadline(): MonotonicMs | undefined {
    return this.#repeatAt
  }

  step(input: PeerBookInput, time: PeerBookTime): PeerBookEffect[] {
    switch (input.type) {
      case 'self':
        return this.#announce(input.addresses, time)
      case 'up':
        this.#connected.add(input.peer)
        this.#repeatAt ??= time.now + REPEAT_MS
        return this.#sendAll(input.peer)
      case 'down':
        this.#connected.delete(input.peer)
        if (this.#connected.size === 0) this.#repeatAt = undefined
        return []
      case 'told':
        return this.#take(input.by, input.announcements, time)
      case 'forget':
        return this.#known.delete(input.node) ? [{ type: 'changed' }] : []
      case 'tick':
        return this.#tick(time)
    }
  }

  #announce(addresses: readonly string[], { unixMs }: PeerBookTime): PeerBookEffect[] {
    const shown = addresses.filter(isAddress).slice(0, ADDRESSES_MAX)
    // Peers reject an announcement that was made while the clock was far ahead.
    const last = (this.#own?.version ?? 0) > unixMs + AHEAD_MS_MAX ? undefined : this.#own
    if (last !== undefined && isSame(last.addresses, shown)) return []
    // The version must increase even if the clock was set back.
    const version = Math.max(unixMs, (last?.version ?? 0) + 1)
    this.#own = { node: this.#self, version, addresses: shown }
    return [{ type: 'changed' }, ...this.#flood([this.#own])]
  }

  #take(
    by: NodeId,
    announcements: readonly Announcement[],
    { unixMs }: PeerBookTime,
  ): PeerBookEffect[] {
    const newer: Announcement[] = []
    const effects: PeerBookEffect[] = []
    for (const { node, version, addresses } of announcements.slice(0, ANNOUNCEMENTS_MAX)) {
      if (version > unixMs + AHEAD_MS_MAX) continue
      if (node === this.#self) {
        effects.push(...this.#supersede(version))
        continue
      }
      const known = this.#known.get(node)
      if (known === undefined ? this.#known.size >= PEERS_MAX : version <= known.version) continue
      const proper = addresses.filter(isAddress).slice(0, ADDRESSES_MAX)
      const one = { node, version, addresses: proper }
      this.#known.set(node, one)
      newer.push(one)
      if (proper.length > 0) effects.push({ type: 'learn', node, addresses: proper })
    }
    if (newer.length === 0) return effects
    return [{ type: 'changed' }, ...effects, ...this.#flood(newer, by)]
  }

  /** Supersedes an announcement from a previous run of this node that a peer still has. */
  #supersede(version: number): PeerBookEffect[] {
    if (this.#own === undefined || version < this.#own.version) return []
    if (version === this.#own.version) return []
    this.#own = { ...this.#own, version: version + 1 }
    return [{ type: 'changed' }, ...this.#flood([this.#own])]
  }

  #tick({ now }: PeerBookTime): PeerBookEffect[] {
    if (this.#repeatAt === undefined || now < this.#repeatAt) return []
    this.#repeatAt = now + REPEAT_MS
    const peers = [...this.#connected]
    const peer = peers[this.#turn++ % Math.max(1, peers.length)]
    return peer === undefined ? [] : this.#sendAll(peer)
  }

  #sendAll(to: NodeId): PeerBookEffect[] {
    return inParts(this.announcements).map((announcements) => ({ type: 'tell', to, announcements }))
  }

  #flood(announcements: readonly Announcement[], except?: NodeId): PeerBookEffect[] {
    return [...this.#connected]
      .filter((peer) => peer !== except)
      .map((to) => ({ type: 'tell', to, announcements }))
  }
}

function isAddress(text: string): boolean {
  return text.length > 0 && text.length <= ADDRESS_CHARS_MAX && text.startsWith('/')
}

function isSame(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((text, at) => text === other[at])
}

function inParts(all: readonly Announcement[]): (readonly Announcement[])[] {
  const parts: (readonly Announcement[])[] = []
  for (let at = 0; at < all.length; at += ANNOUNCEMENTS_MAX) {
    parts.push(all.slice(at, at + ANNOUNCEMENTS_MAX))
  }
  return parts
}
