/** One simulated node: the real gossip core, and a model of the fabric and process around it. */
import assert from 'node:assert/strict'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { Entry, EntryContent } from '../../src/core/discovery/entry.ts'
import { GossipCore } from '../../src/core/discovery/gossip-core.ts'
import type {
  GossipEffect,
  GossipInput,
  GossipMessage,
  GossipTime,
} from '../../src/core/discovery/gossip-model.ts'

/** What a node uses of the simulated network. */
interface Surroundings {
  readonly skippedMs: number
  readonly world: World
  readonly meshNodesMax: number
  readonly revoked: ReadonlySet<NodeId>
  node(id: NodeId): SimNode | undefined
  sign(node: NodeId, version: number, content: EntryContent): Entry
  verify(bytes: Uint8Array): Entry | 'tampered'
  reaches(one: SimNode, other: SimNode): boolean
  mayLookDead(node: SimNode, to: SimNode): boolean
  send(from: SimNode, to: SimNode, message: GossipMessage): void
  breakSilentLinks(afterMs?: number): void
}

const DIAL_EVERY_MS = 500
const DIALS_MAX = 16
/** A failed dial is repeated after a random delay of up to this. */
const REDIAL_MS_MAX = 30_000
const IDLE_LINK_MS = 30_000

export class SimNode {
  readonly id: NodeId
  readonly isHub: boolean
  /** The linked nodes, each with the time of its last message. */
  readonly links = new Map<SimNode, MonotonicMs>()
  /** The nodes whose address this one has. They survive a restart. */
  readonly known = new Set<NodeId>()
  readonly dropped: string[] = []
  core!: GossipCore
  isRunning = false
  clockAheadMs = 0
  /** How long this node is busy with a new link, before it can open or accept the next. */
  handshakeMs = 0
  keep: readonly NodeId[] | undefined
  readonly #network: Surroundings
  readonly #redialAt = new Map<NodeId, MonotonicMs>()
  #content: EntryContent
  /** The inputs that wait while the process is paused. */
  #waiting: GossipInput[] | undefined
  #timer: { readonly at: MonotonicMs; readonly cancel: () => void } | undefined
  #dialAt: MonotonicMs = 0
  #linkableAt: MonotonicMs = 0

  constructor(network: Surroundings, id: NodeId, isHub: boolean) {
    this.#network = network
    this.id = id
    this.isHub = isHub
    const machine = { nodeType: '', cores: 0, memoryBytes: 0 }
    this.#content = { ...machine, epoch: 0, addresses: [], services: [], isHub }
  }

  get time(): GossipTime {
    const { world, skippedMs } = this.#network
    return { now: world.clock.now(), unixMs: world.clock.unixMs() + skippedMs + this.clockAheadMs }
  }

  start(): void {
    const network = this.#network
    this.#content = { ...this.#content, epoch: this.#content.epoch + 1 }
    this.core = new GossipCore(
      {
        self: this.id,
        random: network.world.random,
        isMember: (node) => !network.revoked.has(node),
        sign: (version, content) => network.sign(this.id, version, content),
        verify: (bytes) => network.verify(bytes),
      },
      { content: this.#content, meshNodesMax: network.meshNodesMax },
      this.time,
    )
    this.isRunning = true
    this.keep = undefined
    this.#arm()
  }

  /** Ends the process. Peers notice at once if it was killed, and much later after a power cut. */
  crash(how: 'kill' | 'power cut'): void {
    this.isRunning = false
    this.#network.breakSilentLinks(how === 'kill' ? 1 : undefined)
  }

  /** Stalls the process. As in Node, its timers then run before its sockets are read. */
  pause(ms: number): void {
    const { clock } = this.#network.world
    if (this.#waiting !== undefined) return
    const waiting: GossipInput[] = (this.#waiting = [])
    clock.schedule(clock.now() + ms, () => {
      this.#waiting = undefined
      while (this.isRunning && this.core.nextDeadline() <= clock.now()) this.step({ type: 'tick' })
      for (const input of waiting) this.step(input)
      this.#arm()
    })
  }

  change(): void {
    this.#content = { ...this.#content, epoch: this.#content.epoch + 1 }
    this.step({ type: 'announce', content: this.#content })
  }

  /** Returns true if this node has the other's current content, and regards it as alive. */
  knows(other: SimNode): boolean {
    const isCurrent = this.core.entryOf(other.id)?.epoch === other.#content.epoch
    return isCurrent && this.core.stateOf(other.id) === 'alive'
  }

  unlink(peer: SimNode): void {
    if (!this.links.delete(peer)) return
    this.step({ type: 'down', peer: peer.id })
    peer.unlink(this)
  }

  receive(from: SimNode, message: GossipMessage): void {
    if (!this.links.has(from)) return
    this.links.set(from, this.time.now)
    this.step({ type: 'message', from: from.id, message })
  }

  step(input: GossipInput): void {
    if (!this.isRunning) return
    if (this.#waiting !== undefined) return void this.#waiting.push(input)
    for (const effect of this.core.step(input, this.time)) this.#execute(effect)
    this.#arm()
  }

  #execute(effect: GossipEffect): void {
    switch (effect.type) {
      case 'send': {
        const to = this.#network.node(effect.to)
        if (to !== undefined) this.#network.send(this, to, effect.message)
        break
      }
      case 'changed':
        this.#changed(effect.node)
        break
      case 'dropped':
        this.dropped.push(effect.reason)
        break
      case 'links':
        this.keep = effect.keep
        break
    }
  }

  #changed(id: NodeId): void {
    const node = this.#network.node(id)
    if (node === undefined || node === this) return
    this.known.add(id)
    if (this.core.stateOf(id) === 'alive' || !node.isRunning) return
    assert.ok(this.#network.mayLookDead(node, this), `the live ${id} looks dead to ${this.id}`)
  }

  #arm(): void {
    const at = this.core.nextDeadline()
    if (this.#timer?.at === at) return
    this.#timer?.cancel()
    const cancel = this.#network.world.clock.schedule(at, () => {
      this.#timer = undefined
      if (!this.isRunning || this.#waiting !== undefined) return
      this.step({ type: 'tick' })
      this.#maintainLinks()
    })
    this.#timer = { at, cancel }
  }

  #wants(peer: SimNode): boolean {
    return this.keep?.includes(peer.id) ?? true
  }

  #maintainLinks(): void {
    const { now } = this.time
    if (now < this.#dialAt) return
    this.#dialAt = now + DIAL_EVERY_MS
    for (const [peer, usedAt] of this.links) {
      if (now - usedAt >= IDLE_LINK_MS && !this.#wants(peer) && !peer.#wants(this))
        this.unlink(peer)
    }
    let dials = 0
    for (const id of this.keep ?? this.known) {
      const peer = this.#network.node(id)
      if (peer === undefined || this.links.has(peer) || now < (this.#redialAt.get(id) ?? 0))
        continue
      if (now < Math.max(this.#linkableAt, peer.#linkableAt)) continue
      if (dials++ >= DIALS_MAX) return
      if (this.#network.reaches(this, peer)) this.#link(peer)
      else this.#redialAt.set(id, now + this.#network.world.random.below(REDIAL_MS_MAX))
    }
  }

  #link(peer: SimNode): void {
    for (const end of [this, peer]) end.#linkableAt = this.time.now + end.handshakeMs
    this.links.set(peer, this.time.now)
    peer.links.set(this, this.time.now)
    this.step({ type: 'up', peer: peer.id })
    peer.step({ type: 'up', peer: this.id })
  }
}
