/** The channels of an active host. It mirrors standby-links.ts, and the primary of the memory. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Host } from './host-types.ts'
import type { History } from './judge.ts'
import { ChannelEnd, type ChannelMessage } from './network.ts'
import type { OutputCommit } from './output-commit.ts'
import { after, note } from './events.ts'

/** How long a channel may be silent before it ends, if the other machine answers probes. */
const SILENCE_MS_MAX = 300
/** How long the first checkpoint after a move waits for the standbys that are kept. */
const KEPT_MS_MAX = 300

interface Link {
  readonly id: NodeId
  readonly number: number
  readonly channel: ChannelEnd
  phase: 'confirming' | 'attached'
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
  readonly #fencing: bigint
  readonly #links = new Map<NodeId, Link>()
  /** The standbys that have the checkpoint of the move, and have yet to connect. */
  readonly #kept: Set<NodeId>
  readonly #keptUntil: MonotonicMs
  #lastNumber = 0
  #inFlight: Checkpoint | undefined

  constructor(host: Host, commit: OutputCommit, fencing: bigint, kept: readonly NodeId[]) {
    this.#kept = new Set(kept)
    this.#keptUntil = host.clock.now() + KEPT_MS_MAX
    this.#host = host
    this.#commit = commit
    this.#fencing = fencing
  }

  get canSend(): boolean {
    return this.#inFlight === undefined && this.#kept.size === 0 && this.#attached().length > 0
  }

  /** Ends the channels whose peers are away, and opens those that are missing. */
  poll(): void {
    const { scenario, clock, lasts, id: self } = this.#host
    if (clock.now() > this.#keptUntil) for (const id of this.#kept) this.drop(id)
    for (const id of scenario.setup.hosts) {
      const link = this.#links.get(id)
      if (link === undefined) {
        if (id !== self) this.#dial(id)
      } else if (!link.channel.isSilent) link.heardAt = clock.now()
      else if (lasts && this.#commit.isInTime && link.channel.isMachineDown) this.drop(id)
      else if (clock.now() > link.heardAt + SILENCE_MS_MAX) this.drop(id)
    }
  }

  send(history: History, arrived: Checkpoint['arrived']): void {
    const epoch = this.#commit.capture()
    const awaited = new Set(this.#attached())
    this.#inFlight = { epoch, awaited, by: new Set(), arrived }
    for (const { channel } of awaited) channel.send({ type: 'checkpoint', epoch, history })
  }

  confirmed(numbers: readonly number[]): void {
    for (const link of this.#links.values()) if (numbers.includes(link.number)) this.#attach(link)
  }

  /** Ends the channels in one phase, after the current step. */
  dropAll(phase: Link['phase']): void {
    for (const link of this.#links.values()) {
      if (link.phase !== phase) continue
      after(this.#host.clock, 0, () => {
        if (this.#links.get(link.id) !== link) return
        note(this.#host.scenario, this.#host.id, `link: a late host ends one that is ${phase}`)
        this.drop(link.id)
      })
    }
  }

  drop(id: NodeId): void {
    if (this.#kept.delete(id)) {
      note(this.#host.scenario, id, 'move: a standby is given up')
      this.#commit.protect({ type: 'left', standby: id })
    }
    const link = this.#links.get(id)
    if (link === undefined) return
    this.#links.delete(id)
    link.channel.close()
    if (link.phase === 'attached') this.#left(link)
  }

  /** Forgets all channels, and tells the standbys unless the machine has lost power. */
  close(): void {
    for (const { channel } of this.#links.values()) if (channel.owner.machine.isOn) channel.close()
    this.#links.clear()
    this.#inFlight = undefined
  }

  #attached(): readonly Link[] {
    return [...this.#links.values()].filter(({ phase }) => phase === 'attached')
  }

  #dial(id: NodeId): void {
    const host = this.#host
    const { scenario, clock } = host
    const peer = host.machine.peers.get(id)?.process
    if (!this.#commit.isInTime || peer?.standby === undefined || !peer.isResponsive) return
    if (!scenario.network.connects(host.id, id)) return
    const channel = new ChannelEnd(scenario.network, host, peer)
    peer.standby.listen(channel.peer)
    channel.send({ type: 'opened', fencing: this.#fencing })
    const needsResync = scenario.setup.hasDisk && !this.#kept.has(id)
    if (needsResync && this.#commit.core.mustStay(id)) return channel.close()
    const number = ++this.#lastNumber
    const link: Link = { id, number, channel, phase: 'confirming', heardAt: clock.now() }
    channel.receive = (message) => this.#receive(link, message)
    this.#links.set(id, link)
    note(scenario, `${host.id}-${id}`, 'link: opened')
    if (host.lasts) this.#commit.protect({ type: 'opened', channel: number })
    else this.#attach(link)
  }

  #attach(link: Link): void {
    link.phase = 'attached'
    if (this.#kept.delete(link.id)) note(this.#host.scenario, link.id, 'move: a standby is kept')
    else link.channel.send({ type: 'fill' })
  }

  #receive(link: Link, message: ChannelMessage): void {
    const checkpoint = this.#inFlight
    if (message.type === 'closed') this.drop(link.id)
    else if (message.type === 'refused') {
      note(this.#host.scenario, link.id, 'link: filled again on the same channel')
      this.#left(link)
      this.#attach(link)
    } else if (message.type === 'acknowledged' && message.epoch === checkpoint?.epoch) {
      if (checkpoint.awaited.delete(link)) checkpoint.by.add(link)
      this.#complete()
    }
  }

  #left(link: Link): void {
    this.#inFlight?.awaited.delete(link)
    this.#inFlight?.by.delete(link)
    this.#commit.protect({ type: 'left', standby: link.id })
    this.#complete()
  }

  #complete(): void {
    const checkpoint = this.#inFlight
    if (checkpoint === undefined || checkpoint.awaited.size > 0) return
    this.#inFlight = undefined
    const by = [...checkpoint.by].map(({ id }) => id)
    this.#commit.protect({ type: 'acknowledged', epoch: checkpoint.epoch, by })
    checkpoint.arrived(by)
  }
}
