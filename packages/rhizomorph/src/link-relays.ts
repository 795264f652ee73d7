import { connect, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { NodeId } from '@mycelium/interface'
import { cutOff, joinStreams } from '@mycelium/interface/streams'

/** The maximum number of relayed connections. Each holds a few buffers. */
const RELAYS_MAX = 64

/** Tells the requester that the relay has connected to the destination. */
export const RELAY_READY: Uint8Array = Uint8Array.of(1)

interface Relay {
  readonly from: NodeId
  readonly to: NodeId
  close(): void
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
    const far: Socket = connect({ ...address, noDelay: true })
    const relay: Relay = { from, to, close: () => [near, far].forEach(cutOff) }
    this.#relays.add(relay)
    for (const end of [near, far]) end.once('close', () => this.#relays.delete(relay))
    far.once('connect', () => near.write(RELAY_READY))
    joinStreams(near, far)
  }

  /** Closes the relayed connections from or to `node`, or all if it is omitted. */
  drop(node?: NodeId): void {
    for (const relay of [...this.#relays]) {
      if (node === undefined || relay.from === node || relay.to === node) relay.close()
    }
  }
}
