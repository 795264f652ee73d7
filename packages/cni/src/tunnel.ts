import { framesIn, openTap, readBatch, selectFrames, type Tap } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { MTU, NETWORK_NAME } from './constants.ts'
import type { AddressPlan } from './core/address-plan.ts'
import { messageOf } from './errors.ts'
import { Peer, PURPOSE } from './peer.ts'
import type { PodNetworkDeps, PodNetworkStatus } from './pod-network-types.ts'

/** Where a frame has its type, and the addresses of IPv4. */
const AT = { type: 12, source: 26, target: 30 }
const HEADS_BYTES = 34

/** Carries packets between an interface of this machine and the channels to the others. */
export class Tunnel {
  readonly #deps: PodNetworkDeps
  readonly #self: NodeId
  readonly #peers = new Map<NodeId, Peer>()
  readonly #end = new AbortController()
  #plan: AddressPlan | undefined
  #tap: Tap | undefined
  #accepting: Promise<void> | undefined

  constructor(deps: PodNetworkDeps, self: NodeId) {
    this.#deps = deps
    this.#self = self
  }

  get machines(): PodNetworkStatus['machines'] {
    return [...this.#peers].map(([node, { isReached }]) => ({ node, isReached }))
  }

  /** Makes the interface if it is not there. @param onLost - somebody has deleted it */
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
        else channel.abort(new Error('that node is no machine of this cluster'))
      }
    } catch (error) {
      if (!signal.aborted) logger?.log('warn', 'cni:deaf', { error: messageOf(error) })
    }
  }

  #send(bytes: Uint8Array): void {
    const owners = Array.from(framesIn(bytes), (frame) => this.#ownerAt(frame, AT.target))
    for (const node of new Set(owners)) {
      const peer = node && this.#peers.get(node)
      if (!peer) continue
      let index = 0
      const batch = selectFrames({ bytes, count: owners.length }, () => owners[index++] === node)
      if (batch) peer.send(batch.bytes)
    }
  }

  /** A machine speaks for its own addresses alone, and is led nowhere beyond this one. */
  #take(from: NodeId, bytes: Uint8Array): void {
    const batch = selectFrames(
      readBatch(bytes),
      (frame) =>
        this.#ownerAt(frame, AT.source) === from && this.#ownerAt(frame, AT.target) === this.#self,
    )
    if (batch) this.#tap?.send(batch.bytes)
  }

  #ownerAt(frame: Uint8Array, at: number): NodeId | undefined {
    if (frame.length < HEADS_BYTES || frame[AT.type] !== 8 || frame[AT.type + 1] !== 0)
      return undefined
    let address = 0
    for (let index = at; index < at + 4; index++) address = address * 256 + (frame[index] ?? 0)
    return this.#plan?.ownerOf(address)
  }
}
