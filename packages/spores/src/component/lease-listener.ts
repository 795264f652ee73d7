import type { BulkChannel, Bytes, MessageTransportEvents, NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type { LeaseTransport } from '../client/ports.ts'
import { LEASE_MESSAGE_BYTES_MAX } from './constants.ts'

/** Hosts of VMs that hold or watch leases at one member. */
const DELEGATES_MAX = 1_024

/**
 * Lease messages of nodes, and of the host processes of VMs: those come over channels of their own,
 * so that they need no daemon but that of the leader, and are peers with the name `<node>/<vm>`.
 */
export class LeaseDoor extends TypedTarget<MessageTransportEvents> implements LeaseTransport {
  readonly #nodes: LeaseTransport
  readonly #delegates = new Map<NodeId, BulkChannel>()

  constructor(nodes: LeaseTransport) {
    super()
    this.#nodes = nodes
    nodes.addEventListener('message', ({ detail }) => this.emit('message', detail))
    nodes.addEventListener('peer:up', ({ detail }) => this.emit('peer:up', detail))
    nodes.addEventListener('peer:down', ({ detail }) => this.emit('peer:down', detail))
  }

  get self(): NodeId {
    return this.#nodes.self
  }

  get messageBytesMax(): number {
    return this.#nodes.messageBytesMax
  }

  peers(): readonly NodeId[] {
    return [...this.#nodes.peers(), ...this.#delegates.keys()]
  }

  send(to: NodeId, message: Bytes): boolean {
    const channel = this.#delegates.get(to)
    if (channel === undefined) return this.#nodes.send(to, message)
    if (channel.state !== 'open') return false
    channel.send(message, { priority: 'control' }).catch(() => {})
    return true
  }

  /** Until the channel ends; one that a newer one of the same delegate replaces does. */
  async serve(delegate: NodeId, channel: BulkChannel): Promise<void> {
    const before = this.#delegates.get(delegate)
    if (before === undefined && this.#delegates.size >= DELEGATES_MAX) {
      return channel.abort(new Error('too many hosts of VMs'))
    }
    before?.abort(new Error('it has a newer channel'))
    this.#delegates.set(delegate, channel)
    this.emit('peer:up', { peer: delegate })
    try {
      for await (const { bytes } of channel.receive()) {
        if (bytes.length > LEASE_MESSAGE_BYTES_MAX) break
        this.emit('message', { from: delegate, message: bytes })
      }
    } catch {
      // Its process has ended, or cannot be reached: it comes again.
    }
    if (this.#delegates.get(delegate) !== channel) return
    this.#delegates.delete(delegate)
    this.emit('peer:down', { peer: delegate })
  }
}
