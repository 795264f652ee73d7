import type { Duplex } from 'node:stream'
import type { NodeId } from '@mycelium/interface'
import { openSocket } from '@mycelium/interface/net'
import { cutOff, joinStreams } from '@mycelium/interface/streams'

/** The maximum number of relayed connections. Each holds a few buffers. */
const RELAYS_MAX = 64

/** Tells the requester that the relay has connected to the destination. */
export const RELAY_READY: Uint8Array = Uint8Array.of(1)

interface Relay {
  readonly from: NodeId
  readonly to: NodeId
  readonly close: () => void
}

/**
 * The connections that this node relays. They are encrypted end to end, so this node sees only the
 * amount of traffic.
 */
export class LinkRelays {
  readonly #relays = new Set<Relay>()

  get size(): number {
    return this.#relays.size
  }

  get hasRoom(): boolean {
    return this.#relays.size < RELAYS_MAX
  }

  /** Takes ownership of `near`, the connection from `from`, and relays it to `to` at `address`. */
  add(
    near: Duplex,
    { from, to }: { readonly from: NodeId; readonly to: NodeId },
    address: { readonly host: string; readonly port: number },
  ): void {
    const [ends, closed] = [[near], new AbortController()]
    const relay: Relay = { from, to, close: () => ends.forEach(cutOff) }
    this.#relays.add(relay)
    // The far end does not outlast the near one.
    near.on('error', () => {}).once('close', () => (this.#relays.delete(relay), closed.abort()))
    openSocket({ ...address, noDelay: true }, closed).then((far) => {
      ends.push(far)
      near.write(RELAY_READY)
      joinStreams(near, far)
    }, relay.close)
  }

  /** Closes the relayed connections from or to `node`, or all if it is omitted. */
  drop(node?: NodeId): void {
    for (const relay of [...this.#relays]) {
      if (node === undefined || relay.from === node || relay.to === node) relay.close()
    }
  }
}
