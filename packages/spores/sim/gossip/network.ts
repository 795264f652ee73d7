/** A simulated network of gossip cores, with links that open, break and close like a fabric's. */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { Entry, EntryContent } from '../../src/core/discovery/entry.ts'
import type { GossipMessage } from '../../src/core/discovery/gossip-model.ts'
import { SimNode } from './node.ts'

/** How long a link survives without an answer to its heartbeats. */
const SILENT_LINK_MS = 17_000
const POLL_INTERVAL_MS = 100
/** The approximate sizes on the wire of a report, and of the rest of a message. */
const REPORT_BYTES = 400
const MESSAGE_BYTES = { reports: 20, parts: 30, hashes: 330, ping: 120, ack: 120 } as const

export interface GossipNetworkInit {
  readonly count: number
  readonly meshNodesMax: number
  /** The number of nodes that everyone keeps a link to. */
  readonly hubsCount: number
}

export class GossipNetwork {
  readonly world: World
  readonly meshNodesMax: number
  readonly nodes: readonly SimNode[]
  readonly revoked = new Set<NodeId>()
  readonly traffic = { messages: 0, bytes: 0 }
  /** Added to the wall clock of all nodes, to let days pass. */
  skippedMs = 0
  delayMs = (): number => 1 + this.world.random.below(10)
  isLost: (to: SimNode, message: GossipMessage) => boolean = () => false
  /** Returns true if a node may regard another as away. Anything else fails the simulation. */
  mayLookDead: (node: SimNode, to: SimNode) => boolean = () => false
  readonly #byId: ReadonlyMap<NodeId, SimNode>
  /** Stands in for signatures: only these bytes are authentic. */
  readonly #signed = new WeakMap<Uint8Array, Entry>()
  #signedCount = 0
  #isCut: (one: SimNode, other: SimNode) => boolean = () => false

  constructor(world: World, { count, meshNodesMax, hubsCount }: GossipNetworkInit) {
    this.world = world
    this.meshNodesMax = meshNodesMax
    this.nodes = Array.from({ length: count }, (_, index) => {
      const id = `${index}-${world.random.below(2 ** 32)}` as NodeId
      return new SimNode(this, id, index < hubsCount)
    })
    this.#byId = new Map(this.nodes.map((node) => [node.id, node]))
  }

  get running(): readonly SimNode[] {
    return this.nodes.filter(({ isRunning }) => isRunning)
  }

  node(id: NodeId): SimNode | undefined {
    return this.#byId.get(id)
  }

  /** Returns a random running node that is not a hub. */
  any(): SimNode {
    const nodes = this.running.filter(({ isHub }) => !isHub)
    return nodes[this.world.random.below(nodes.length)] as SimNode
  }

  sign(node: NodeId, version: number, content: EntryContent): Entry {
    const bytes = new Uint8Array(Uint32Array.of(++this.#signedCount).buffer)
    const entry = { ...content, node, version, bytes }
    this.#signed.set(bytes, entry)
    return entry
  }

  verify(bytes: Uint8Array): Entry | 'tampered' {
    return this.#signed.get(bytes) ?? 'tampered'
  }

  reaches(one: SimNode, other: SimNode): boolean {
    return one.isRunning && other.isRunning && !this.#isCut(one, other) && !this.#isCut(other, one)
  }

  /** Silently drops all traffic between the pairs for which `isCut` is true, and no other. */
  cut(isCut: (one: SimNode, other: SimNode) => boolean): void {
    this.#isCut = isCut
    this.breakSilentLinks(SILENT_LINK_MS)
  }

  /** Ends the links that still carry nothing after a delay. */
  breakSilentLinks(afterMs: number = SILENT_LINK_MS): void {
    const { clock } = this.world
    clock.schedule(clock.now() + afterMs, () => {
      for (const node of this.nodes) {
        for (const peer of node.links.keys()) if (!this.reaches(node, peer)) node.unlink(peer)
      }
    })
  }

  send(from: SimNode, to: SimNode, message: GossipMessage): void {
    const { clock } = this.world
    const reports = 'reports' in message ? message.reports.length : 0
    this.traffic.messages++
    this.traffic.bytes += MESSAGE_BYTES[message.type] + reports * REPORT_BYTES
    if (this.isLost(to, message)) return
    clock.schedule(clock.now() + this.delayMs(), () => {
      if (this.reaches(from, to)) to.receive(from, message)
    })
  }

  run(ms: number): void {
    this.world.clock.advanceSync(ms, { stepsMax: Number.MAX_SAFE_INTEGER })
  }

  /** Runs until the condition holds, and returns how long that took. Fails after `withinMs`. */
  until(what: string, withinMs: number, holds: () => boolean): number {
    let tookMs = 0
    for (; !holds(); tookMs += POLL_INTERVAL_MS) {
      assert.ok(tookMs < withinMs, `not within ${withinMs} ms: ${what}`)
      this.run(POLL_INTERVAL_MS)
    }
    this.world.trace.add(`${what} ${tookMs} ${this.traffic.messages}`)
    return tookMs
  }

  /** Returns true if every running node has the current entry of every other, as alive. */
  isConverged(): boolean {
    const { running } = this
    return running.every((one) => running.every((other) => one.knows(other)))
  }
}
