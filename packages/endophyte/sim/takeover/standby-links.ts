/** The simulated channels and memory replication around the real {@link LinksCore}. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import {
  LinksCore,
  type LinksEffect,
  type LinksInput,
} from '../../src/core/active/standby-links.ts'
import type { StallWatch } from '../../src/active/stall-watch.ts'
import { after, note } from './events.ts'
import type { Host } from './host-types.ts'
import type { History } from './judge.ts'
import type { Lease } from './lease-client.ts'
import { ChannelEnd, type ChannelMessage } from './network.ts'
import type { OutputCommit } from './output-commit.ts'

/** How long the first checkpoint after a move waits for the standbys that are kept. */
const KEPT_MS_MAX = 300

interface Link {
  readonly id: NodeId
  readonly channel: ChannelEnd
  /** Set if the core has asked for a watch of the standby's machine. */
  watch?: { readonly number: number; isDown: boolean }
  isAttached: boolean
  heardAt: MonotonicMs
}

interface Checkpoint {
  readonly epoch: number
  readonly awaited: Set<Link>
  readonly by: Set<Link>
  arrived(by: readonly NodeId[]): void
}

export class StandbyLinks {
  readonly #host: Host
  readonly #commit: OutputCommit
  readonly #core: LinksCore<Link>
  readonly #fencing: bigint
  readonly #links = new Map<NodeId, Link>()
  readonly #keptUntil: MonotonicMs
  #inFlight: Checkpoint | undefined
  #isClosed = false

  constructor(host: Host, commit: OutputCommit, { epoch, lasts }: Lease, kept: readonly NodeId[]) {
    this.#core = new LinksCore({ lasts, hasDisk: host.scenario.setup.hasDisk, kept })
    this.#keptUntil = host.clock.now() + KEPT_MS_MAX
    this.#host = host
    this.#commit = commit
    this.#fencing = epoch
  }

  get attached(): readonly NodeId[] {
    return this.#attached().map(({ id }) => id)
  }

  /** The standbys that have yet to acknowledge the checkpoint in flight, each with its number. */
  get owing(): ReadonlyMap<NodeId, number> {
    const { awaited = [], epoch = 0 } = this.#inFlight ?? {}
    return new Map([...awaited].map(({ id }) => [id, epoch]))
  }

  /** True if no standby is attached or awaited. */
  get isEmpty(): boolean {
    return this.#core.awaited.length === 0 && this.#attached().length === 0
  }

  get canSend(): boolean {
    return this.#inFlight === undefined && this.#core.awaited.length === 0 && !this.isEmpty
  }

  /** Reports the peers that are away, and opens the channels that are missing. */
  poll(stalls: Pick<StallWatch, 'isExcluded' | 'timedOut'>): void {
    const { scenario, clock, id: self } = this.#host
    if (clock.now() > this.#keptUntil) this.#giveUp(this.#core.awaited)
    for (const id of scenario.setup.hosts) {
      const link = this.#links.get(id)
      if (link === undefined) {
        if (id !== self && !stalls.isExcluded(id)) this.#dial(id)
        continue
      }
      const { channel, watch } = link
      if (!channel.isSilent) link.heardAt = clock.now()
      else if (scenario.setup.hasStalls) link.heardAt = Math.max(link.heardAt, channel.peerRanAt)
      if (clock.now() > link.heardAt + scenario.setup.silenceMsMax) {
        if (scenario.setup.hasStalls && watch?.isDown === false) stalls.timedOut(id)
        this.drop(id)
      } else if (watch && watch.isDown !== channel.isMachineDown) {
        watch.isDown = !watch.isDown
        this.#step({ type: 'machine', ...watch })
      }
    }
  }

  send(history: History, arrived: Checkpoint['arrived']): void {
    const epoch = this.#commit.capture()
    const awaited = new Set(this.#attached())
    this.#inFlight = { epoch, awaited, by: new Set(), arrived }
    for (const { channel } of awaited) channel.send({ type: 'checkpoint', epoch, history })
  }

  leaseChanged(isInTime: boolean): void {
    this.#step({ type: 'lease-time', isInTime })
  }

  confirmed(numbers: readonly number[]): void {
    this.#step({ type: 'confirmed', numbers })
  }

  detach(ids: readonly NodeId[]): void {
    for (const link of this.#attached().filter(({ id }) => ids.includes(id)))
      this.#dropSoon(link, 'link: a late host ends one that is used')
  }

  drop(id: NodeId): void {
    const link = this.#links.get(id)
    if (link === undefined) return
    this.#links.delete(id)
    link.channel.close()
    if (link.watch) this.#step({ type: 'closed', number: link.watch.number })
    if (link.isAttached) this.#leave(link, { type: 'lost', peer: id })
    else this.#giveUp([id])
  }

  /** Forgets all channels, and tells the standbys unless the machine has lost power. */
  close(): void {
    for (const { channel } of this.#links.values()) if (channel.owner.machine.isOn) channel.close()
    this.#links.clear()
    this.#inFlight = undefined
    this.#isClosed = true
  }

  #step(input: LinksInput<Link>): void {
    if (!this.#isClosed) for (const effect of this.#core.step(input)) this.#perform(effect)
  }

  #perform(effect: LinksEffect<Link>): void {
    switch (effect.type) {
      case 'confirm':
        effect.channel.watch = { number: effect.number, isDown: false }
        return this.#commit.step({ type: 'opened', channel: effect.number })
      case 'use':
        return this.#attach(effect.channel, effect.isKept)
      case 'refuse': {
        const isLate = effect.channel.watch !== undefined && !this.#commit.leaseTimer.isInTime
        const event = isLate ? 'a late host ends one that is confirming' : 'refused'
        return this.#dropSoon(effect.channel, `link: ${event}`)
      }
      case 'drop':
        return this.#dropSoon(effect.channel, 'link: its machine does not respond')
      case 'left':
        this.#host.scenario.judge.stopsAwaiting(effect.standby)
        return this.#commit.step(effect)
      case 'ready':
        return
    }
  }

  /** Ends a channel after the current step. */
  #dropSoon(link: Link, event: string): void {
    after(this.#host.clock, 0, () => {
      if (this.#links.get(link.id) !== link) return
      note(this.#host.scenario, `${this.#host.id}-${link.id}`, event)
      this.drop(link.id)
    })
  }

  #giveUp(ids: readonly NodeId[]): void {
    const peers = ids.filter((id) => this.#core.awaited.includes(id))
    if (peers.length === 0) return
    note(this.#host.scenario, peers.join(), 'move: a standby is given up')
    this.#step({ type: 'give-up', peers })
  }

  #attached(): readonly Link[] {
    return [...this.#links.values()].filter(({ isAttached }) => isAttached)
  }

  #dial(id: NodeId): void {
    const host = this.#host
    const { scenario, clock } = host
    const peer = host.machine.peers.get(id)?.process
    if (this.#isClosed || !this.#commit.leaseTimer.isInTime) return
    if (peer?.standby === undefined || !peer.isResponsive) return
    if (!scenario.network.connects(host.id, id)) return
    const channel = new ChannelEnd(scenario.network, host, peer)
    peer.standby.listen(channel.peer)
    channel.send({ type: 'opened', fencing: this.#fencing })
    const link: Link = { id, channel, isAttached: false, heardAt: clock.now() }
    channel.receive = (message) => this.#receive(link, message)
    this.#links.set(id, link)
    note(scenario, `${host.id}-${id}`, 'link: opened')
    const mustStay = this.#commit.core.protection.mustStay(id)
    this.#step({ type: 'opened', channel: link, peer: id, mustStay })
  }

  /** A kept standby goes on from the checkpoint that it has. Any other is filled. */
  #attach(link: Link, isKept: boolean): void {
    link.isAttached = true
    if (isKept) note(this.#host.scenario, link.id, 'move: a standby is kept')
    else link.channel.send({ type: 'fill' })
    this.#step({ type: 'phase', peer: link.id, phase: 'filling', hasCheckpoint: isKept })
  }

  #receive(link: Link, message: ChannelMessage): void {
    const checkpoint = this.#inFlight
    if (message.type === 'closed') this.drop(link.id)
    else if (message.type === 'refused') {
      note(this.#host.scenario, link.id, 'link: filled again on the same channel')
      this.#leave(link, { type: 'phase', peer: link.id, phase: 'comparing', hasCheckpoint: false })
      this.#attach(link, false)
    } else if (message.type === 'acknowledged' && message.epoch === checkpoint?.epoch) {
      if (checkpoint.awaited.delete(link)) checkpoint.by.add(link)
      this.#complete()
    }
  }

  /** Takes a standby out of the checkpoint in flight, and tells the core why. */
  #leave(link: Link, why: LinksInput<Link>): void {
    this.#inFlight?.awaited.delete(link)
    this.#inFlight?.by.delete(link)
    this.#step(why)
    this.#complete()
  }

  #complete(): void {
    const checkpoint = this.#inFlight
    if (checkpoint === undefined || checkpoint.awaited.size > 0) return
    this.#inFlight = undefined
    const by = [...checkpoint.by].map(({ id }) => id)
    this.#commit.step({ type: 'acknowledged', epoch: checkpoint.epoch, by })
    checkpoint.arrived(by)
  }
}
