/** Channels between simulated processes, which carry small objects in order and with delays. */
import {
  type BulkChannel,
  type BulkChannelEvents,
  type BulkChannelProvider,
  BulkRefusedError,
  BulkUnreachableError,
  type Clock,
  type NodeId,
  type Random,
} from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { pause } from '@mycelium/interface/system'

const DELAY_MS_MAX = 20
/** How long it takes to notice a silent peer. */
const SILENCE_MS = 1_500

/** A `silent` path loses everything. A `refusing` one closes connections, as a firewall may. */
export type PathFault = 'silent' | 'refusing'

/** A checkpoint with its image, or the acknowledgement of one. */
export interface ModelMessage {
  readonly image?: Uint8Array
}

/** One end of a channel. It has only what `replicate` and the models use. */
export class ModelChannel extends TypedTarget<BulkChannelEvents> {
  state: BulkChannel['state'] = 'open'
  onMessage: (message: ModelMessage) => void = () => {}
  other: ModelChannel | undefined
  readonly local: NodeId
  readonly remote: NodeId
  readonly purpose: string
  readonly #network: ModelNetwork
  #lastArrivalAt = 0

  constructor(network: ModelNetwork, ends: readonly [NodeId, NodeId], purpose: string) {
    super()
    this.#network = network
    ;[this.local, this.remote] = ends
    this.purpose = purpose
  }

  stats(): object {
    return {}
  }

  post(message: ModelMessage): void {
    this.#deliver((other) => other.onMessage(message))
  }

  abort(): void {
    this.#deliver((other) => other.abort())
    if (this.state === 'closed') return
    this.state = 'closed'
    this.#network.channels.delete(this)
    this.emit('closed', {})
  }

  /** Ends the link. This end notices that after `ms`. */
  cut(ms: number): void {
    const { clock } = this.#network
    this.other = undefined
    clock.schedule(clock.now() + ms, () => {
      if (this.state !== 'open') return
      this.state = 'suspended'
      this.emit('suspended', { since: clock.now() })
    })
  }

  #deliver(action: (other: ModelChannel) => void): void {
    const { other } = this
    if (other === undefined || this.state !== 'open') return
    const { clock } = this.#network
    this.#lastArrivalAt = Math.max(this.#lastArrivalAt, clock.now() + this.#network.delayMs())
    clock.schedule(this.#lastArrivalAt, () => other.state === 'open' && action(other))
  }
}

interface Listener {
  readonly node: NodeId
  readonly prefix: string
  readonly take: (channel: ModelChannel) => void
}

export class ModelNetwork {
  readonly clock: Clock
  readonly channels: Set<ModelChannel> = new Set()
  readonly #random: Random
  readonly #listeners = new Set<Listener>()
  readonly #faults = new Map<string, PathFault>()

  constructor(clock: Clock, random: Random) {
    this.clock = clock
    this.#random = random
  }

  delayMs(): number {
    return 1 + this.#random.below(DELAY_MS_MAX)
  }

  /** Gives the path between two members a fault, or heals it. */
  setFault(one: NodeId, other: NodeId, fault: PathFault | undefined): void {
    const path = pathOf(one, other)
    if (fault === undefined) return void this.#faults.delete(path)
    this.#faults.set(path, fault)
    for (const channel of this.channels) {
      if (pathOf(channel.local, channel.remote) !== path) continue
      channel.cut(fault === 'silent' ? SILENCE_MS : this.delayMs())
    }
  }

  /** Closes the connections and listeners of a member, as the end of its process does. */
  kill(node: NodeId): void {
    for (const one of this.#listeners) if (one.node === node) this.#listeners.delete(one)
    for (const channel of this.channels) {
      if ([channel.local, channel.remote].includes(node)) channel.cut(this.delayMs())
    }
  }

  providerOf(node: NodeId): BulkChannelProvider {
    return {
      open: (remote, purpose, options) => this.#open([node, remote], purpose, options!.signal!),
      accept: (prefix, options) => this.#accept(node, prefix, options!.signal!),
    }
  }

  async #open(ends: [NodeId, NodeId], purpose: string, signal: AbortSignal): Promise<BulkChannel> {
    const [local, remote] = ends
    const isSilent = this.#faults.get(pathOf(...ends)) === 'silent'
    await pause(isSilent ? SILENCE_MS : this.delayMs(), signal, this.clock)
    signal.throwIfAborted()
    const fault = isSilent ? 'silent' : this.#faults.get(pathOf(...ends))
    if (fault !== undefined) {
      const cause = { code: fault === 'silent' ? 'ETIMEDOUT' : 'ECONNREFUSED' }
      throw new BulkUnreachableError(remote, fault, { cause })
    }
    const listener = [...this.#listeners].find(
      ({ node, prefix }) => node === remote && purpose.startsWith(prefix),
    )
    if (listener === undefined) throw new BulkRefusedError(remote, purpose, 'no listener')
    const near = new ModelChannel(this, ends, purpose)
    const far = new ModelChannel(this, [remote, local], purpose)
    ;[near.other, far.other] = [far, near]
    this.channels.add(near).add(far)
    listener.take(far)
    return near as unknown as BulkChannel
  }

  async *#accept(node: NodeId, prefix: string, signal: AbortSignal): AsyncGenerator<BulkChannel> {
    const waiting: ModelChannel[] = []
    let woken = Promise.withResolvers<unknown>()
    const take = (channel: ModelChannel): void => woken.resolve(waiting.push(channel))
    const listener = { node, prefix, take }
    this.#listeners.add(listener)
    signal.addEventListener('abort', () => woken.resolve(this.#listeners.delete(listener)))
    while (!signal.aborted) {
      const channel = waiting.shift()
      if (channel === undefined) await (woken = Promise.withResolvers()).promise
      else yield channel as unknown as BulkChannel
    }
  }
}

const pathOf = (...ends: readonly NodeId[]): string => ends.toSorted().join()
