import { framesIn, openTap, readBatch, selectFrames, type Tap } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { MTU, NETWORK_NAME } from './constants.ts'
import type { AddressPlan } from './core/address-plan.ts'
import { Peer, PURPOSE } from './peer.ts'
import type { PodNetworkDeps, PodNetworkStatus } from './pod-network-types.ts'

/** The offsets of the EtherType and the IPv4 addresses in a frame. */
const AT = { type: 12, source: 26, target: 30 }
const HEADER_BYTES = 34

/** Carries packets between an interface of this machine and the channels to the others. */
export class Tunnel {
  readonly #deps: PodNetworkDeps
  readonly #self: NodeId
  readonly #peers = new Map<NodeId, Peer>()
  readonly #end = new AbortController()
  readonly #unclaimed: (frames: Uint8Array) => void
  #plan: AddressPlan | undefined
  #tap: Tap | undefined
  #accepting: Promise<void> | undefined

  /** @param unclaimed - receives the frames for unassigned addresses of this machine's range */
  constructor(deps: PodNetworkDeps, self: NodeId, unclaimed: (frames: Uint8Array) => void) {
    this.#unclaimed = unclaimed
    this.#deps = deps
    this.#self = self
  }

  get machines(): PodNetworkStatus['machines'] {
    return [...this.#peers].map(([node, { isReached }]) => ({ node, isReached }))
  }

  /**
   * Creates the TAP interface unless it is open.
   * @param onLost - called if it is deleted
   */
  open(onLost: () => void): void {
    if (this.#tap) return
    const tap = (this.#tap = openTap({ name: NETWORK_NAME, mtu: MTU }))
    tap.receive(
      (frames) => this.#send(frames),
      () => {
        tap.close()
        this.#tap = undefined
        onLost()
      },
    )
  }

  follow(plan: AddressPlan): void {
    this.#plan = plan
    const wanted = new Set(plan.peers)
    for (const [node, peer] of this.#peers) {
      if (wanted.delete(node)) continue
      peer.stop()
      this.#peers.delete(node)
    }
    for (const node of wanted)
      this.#peers.set(node, new Peer(this.#deps, node, (frames) => this.#take(node, frames)))
    this.#accepting ??= this.#accept()
  }

  /** Injects frames into the kernel. */
  deliver(frames: Uint8Array): void {
    this.#tap?.send(frames)
  }

  async stop(): Promise<void> {
    this.#end.abort()
    for (const peer of this.#peers.values()) peer.stop()
    this.#peers.clear()
    this.#tap?.close()
    await this.#accepting
  }

  async #accept(): Promise<void> {
    const { channels, logger } = this.#deps
    const { signal } = this.#end
    try {
      for await (const channel of channels.accept(PURPOSE, { signal })) {
        const peer = this.#peers.get(channel.remote)
        if (peer) void peer.use(channel)
        else channel.abort(new Error('that node is not a machine of this cluster'))
      }
    } catch (error) {
      if (!signal.aborted) logger?.log('warn', 'cni:deaf', { error: messageOf(error) })
    }
  }

  #send(bytes: Uint8Array): void {
    const ownerOf = (frame: Uint8Array) => this.#plan?.ownerOf(addressAt(frame, AT.target))
    for (const [node, frames] of splitByMachine(bytes, ownerOf)) {
      if (node === this.#self) this.#unclaimed(frames)
      else this.#nextHop(node)?.send(frames)
    }
  }

  /**
   * Delivers or relays a peer's frames. Those from a hub go to no further hub, to prevent loops.
   */
  #take(from: NodeId, bytes: Uint8Array): void {
    const nextOf = (frame: Uint8Array): NodeId | undefined =>
      this.#plan?.nextOf(from, addressAt(frame, AT.source), addressAt(frame, AT.target))
    for (const [node, frames] of splitByMachine(readBatch(bytes).bytes, nextOf)) {
      if (node === this.#self) this.deliver(frames)
      else if (this.#plan?.hubs.includes(from)) this.#peers.get(node)?.send(frames)
      else this.#nextHop(node)?.send(frames)
    }
  }

  #nextHop(node: NodeId): Peer | undefined {
    const direct = this.#peers.get(node)
    if (direct?.isReached !== false) return direct
    const hubs = this.#plan?.hubs.map((hub) => this.#peers.get(hub))
    return hubs?.find((hub) => hub?.isReached) ?? direct
  }
}

/** Splits a batch by destination machine. Frames that are not IPv4 or have none are dropped. */
function* splitByMachine(
  bytes: Uint8Array,
  machineOf: (frame: Uint8Array) => NodeId | undefined,
): Generator<readonly [NodeId, Uint8Array]> {
  const nodes = Array.from(framesIn(bytes), (frame) =>
    isIpv4(frame) ? machineOf(frame) : undefined,
  )
  for (const node of new Set(nodes)) {
    if (node === undefined) continue
    let index = 0
    const batch = selectFrames({ bytes, count: nodes.length }, () => nodes[index++] === node)
    if (batch) yield [node, batch.bytes]
  }
}

const isIpv4 = (frame: Uint8Array): boolean =>
  frame.length >= HEADER_BYTES && frame[AT.type] === 8 && frame[AT.type + 1] === 0

function addressAt(frame: Uint8Array, at: number): number {
  let address = 0
  for (let index = at; index < at + 4; index++) address = address * 256 + (frame[index] ?? 0)
  return address
}
