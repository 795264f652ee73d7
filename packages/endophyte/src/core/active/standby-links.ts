/**
 * The decisions of an active host about its channels, without I/O: when one may be used, when it is
 * ended, and when a standby no longer counts.
 */
import type { NodeId } from '@mycelium/interface'

/** The phases of a standby's memory, as `@mycelium/ram` reports them. */
type Phase = 'greeting' | 'comparing' | 'filling' | 'joining' | 'in-sync'

/** A channel under a lease that lasts. Any other is used at once, and is not watched. */
interface Link<Channel> {
  readonly channel: Channel
  readonly isKept: boolean
  /** Nothing is sent on it until an update has shown that this host still has the lease. */
  state: 'confirming' | 'used'
  /** True while the standby's machine does not respond. */
  isDown: boolean
}

/** The core passes a `Channel` on to its effects, and never looks into it. */
export type LinksInput<Channel> =
  /** `mustStay` is true if the standby may still take over. */
  | {
      readonly type: 'opened'
      readonly channel: Channel
      readonly peer: NodeId
      readonly mustStay: boolean
    }
  /** The answer to `confirm`. */
  | { readonly type: 'confirmed'; readonly numbers: readonly number[] }
  | { readonly type: 'closed'; readonly number: number }
  /** The failure detector has changed its verdict on a standby's machine. */
  | { readonly type: 'machine'; readonly number: number; readonly isDown: boolean }
  | { readonly type: 'lease-time'; readonly isInTime: boolean }
  /** `hasCheckpoint` is true if the standby has shown that it holds one. */
  | {
      readonly type: 'phase'
      readonly peer: NodeId
      readonly phase: Phase
      readonly hasCheckpoint: boolean
    }
  /** A standby that was attached to the memory is lost. */
  | { readonly type: 'lost'; readonly peer: NodeId }
  /** These standbys are not to be awaited any longer. */
  | { readonly type: 'give-up'; readonly peers: readonly NodeId[] }

export type LinksEffect<Channel> =
  /** Watch the channel and its machine, and have output commit confirm it under this number. */
  | { readonly type: 'confirm'; readonly channel: Channel; readonly number: number }
  /** Replicate on the channel. The disk needs a resync first, unless the standby is kept. */
  | { readonly type: 'use'; readonly channel: Channel; readonly isKept: boolean }
  /** End a channel that was never used. */
  | { readonly type: 'refuse'; readonly channel: Channel; readonly why: string }
  /** End a channel, used or not, because the standby's machine does not respond. */
  | { readonly type: 'drop'; readonly channel: Channel }
  /** Tell output commit that the standby gets no more checkpoints. */
  | { readonly type: 'left'; readonly standby: NodeId }
  /** The last kept standby has arrived or was given up, so the first checkpoint may be taken. */
  | { readonly type: 'ready' }

export interface LinksConfig {
  /** True if the lease lasts. */
  readonly lasts: boolean
  readonly hasDisk: boolean
  /** The standbys that have the checkpoint with which the guest migrated here. */
  readonly kept: readonly NodeId[]
}

const LATE = 'the lease was not renewed in time'

export class LinksCore<Channel> {
  readonly #config: LinksConfig
  readonly #links = new Map<number, Link<Channel>>()
  #lastNumber = 0
  #awaited: readonly NodeId[]
  #isInTime = true

  constructor(config: LinksConfig) {
    this.#config = config
    this.#awaited = config.kept
  }

  /** The kept standbys that have yet to connect. They stay in the record, so output waits. */
  get awaited(): readonly NodeId[] {
    return this.#awaited
  }

  /** Returns the effects of an input, which must be performed in order. */
  step(input: LinksInput<Channel>): LinksEffect<Channel>[] {
    switch (input.type) {
      case 'opened':
        return [this.#opened(input)]
      case 'confirmed':
        return input.numbers.flatMap((number) => this.#confirmed(number))
      case 'closed':
        return this.#closed(input.number)
      case 'machine': {
        const link = this.#links.get(input.number)
        if (link) link.isDown = input.isDown
        return this.#endUnusable()
      }
      case 'lease-time':
        this.#isInTime = input.isInTime
        return this.#endUnusable()
      case 'phase':
        return this.#phaseChanged(input)
      case 'lost':
        return [{ type: 'left', standby: input.peer }, ...this.#endWait(input.peer)]
      case 'give-up':
        return input.peers.flatMap((peer) => this.#giveUp(peer))
    }
  }

  #opened({
    channel,
    peer,
    mustStay,
  }: Extract<LinksInput<Channel>, { type: 'opened' }>): LinksEffect<Channel> {
    const isKept = this.#awaited.includes(peer)
    if (this.#config.hasDisk && !isKept && mustStay) {
      const why = `${peer} may still take over, so its disk cannot be resynced yet`
      return { type: 'refuse', channel, why }
    }
    if (!this.#config.lasts) return { type: 'use', channel, isKept }
    if (!this.#isInTime) return { type: 'refuse', channel, why: LATE }
    const number = ++this.#lastNumber
    this.#links.set(number, { channel, isKept, state: 'confirming', isDown: false })
    return { type: 'confirm', channel, number }
  }

  #confirmed(number: number): LinksEffect<Channel>[] {
    const link = this.#links.get(number)
    if (link?.state !== 'confirming') return []
    link.state = 'used'
    return [{ type: 'use', channel: link.channel, isKept: link.isKept }]
  }

  #closed(number: number): LinksEffect<Channel>[] {
    const link = this.#links.get(number)
    this.#links.delete(number)
    if (link?.state !== 'confirming') return []
    return [{ type: 'refuse', channel: link.channel, why: 'the channel was closed' }]
  }

  /**
   * Under a late lease, output needs the standbys that it has, even if their machines seem down. A
   * new channel cannot be confirmed then, and would only keep its standby from taking over.
   */
  #endUnusable(): LinksEffect<Channel>[] {
    const effects: LinksEffect<Channel>[] = []
    for (const [number, { channel, state, isDown }] of this.#links) {
      if (this.#isInTime ? !isDown : state === 'used') continue
      this.#links.delete(number)
      effects.push(
        this.#isInTime ? { type: 'drop', channel } : { type: 'refuse', channel, why: LATE },
      )
    }
    return effects
  }

  #phaseChanged({
    peer,
    phase,
    hasCheckpoint,
  }: Extract<LinksInput<Channel>, { type: 'phase' }>): LinksEffect<Channel>[] {
    if (phase === 'in-sync') return []
    if (!this.#awaited.includes(peer)) {
      return phase === 'joining' ? [] : [{ type: 'left', standby: peer }]
    }
    if (hasCheckpoint) return this.#endWait(peer)
    return phase === 'greeting' ? [] : this.#giveUp(peer)
  }

  #giveUp(peer: NodeId): LinksEffect<Channel>[] {
    if (!this.#awaited.includes(peer)) return []
    return [{ type: 'left', standby: peer }, ...this.#endWait(peer)]
  }

  #endWait(peer: NodeId): LinksEffect<Channel>[] {
    if (!this.#awaited.includes(peer)) return []
    this.#awaited = this.#awaited.filter((id) => id !== peer)
    return this.#awaited.length === 0 ? [{ type: 'ready' }] : []
  }
}
