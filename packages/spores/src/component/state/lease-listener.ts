import type { BulkChannel, Bytes, MessageTransportEvents, NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type { LeaseTransport } from '../../client/ports.ts'

/** The maximum size of a lease message: a frame with a 4 KiB record, plus its header. */
export const LEASE_MESSAGE_BYTES_MAX = 16_384
/** The most VM host processes that use leases through one member: five for each of 256 VMs. */
const DELEGATES_MAX = 1_280

/**
 * A lease transport that merges the messages of nodes with those of VM host processes. A host
 * process connects over its own channel, so it depends on no daemon but the leader's. It appears as
 * a peer named `<node>/<vm>`.
 */
export class LeaseListener extends TypedTarget<MessageTransportEvents> implements LeaseTransport {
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

  /** Serves a host process until its channel ends. A newer channel of the same process ends it. */
  async serve(delegate: NodeId, channel: BulkChannel): Promise<void> {
    const before = this.#delegates.get(delegate)
    if (before === undefined && this.#delegates.size >= DELEGATES_MAX) {
      return channel.abort(new Error('too many VM host processes'))
    }
    before?.abort(new Error('it has a newer channel'))
    this.#delegates.set(delegate, channel)
    this.emit('peer:up', { peer: delegate })
    try {
      // The response carries the acknowledgment, which would wake the host process once more.
      for await (const { bytes } of channel.receive({ mayDelayAcknowledgments: true })) {
        if (bytes.length > LEASE_MESSAGE_BYTES_MAX) break
        this.emit('message', { from: delegate, message: bytes })
      }
    } catch {
      // The process has exited or is unreachable. It will reconnect.
    }
    if (this.#delegates.get(delegate) !== channel) return
    this.#delegates.delete(delegate)
    this.emit('peer:down', { peer: delegate })
  }
}
