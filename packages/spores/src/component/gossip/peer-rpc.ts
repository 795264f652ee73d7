/**
 * Exchanges addresses with nodes of releases that have no signed entries. Such a node sends its
 * address book on every new link, so only a peer that has done that is ever sent anything.
 */
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { decodeAddresses, encodeAddresses, type NodeAddresses } from './address-wire.ts'

/** The maximum number of nodes in a message that the older releases accept. */
const NODES_PER_MESSAGE_MAX = 32

export interface OlderPeersDeps {
  readonly transport: MessageTransport
  /** Returns the addresses of all known nodes, including this one. */
  readonly all: () => readonly NodeAddresses[]
  readonly told: (addresses: NodeAddresses) => void
  /** Called when a peer sends a malformed message. */
  readonly refused: (peer: NodeId) => void
}

export class OlderPeers {
  readonly #deps: OlderPeersDeps
  readonly #peers = new Set<NodeId>()

  constructor(deps: OlderPeersDeps, signal: AbortSignal) {
    this.#deps = deps
    const { transport } = deps
    transport.addEventListener('peer:down', ({ detail }) => this.#peers.delete(detail.peer), {
      signal,
    })
    transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
  }

  /** The connected nodes of older releases. */
  get peers(): readonly NodeId[] {
    return [...this.#peers]
  }

  /** Passes on a change of addresses. */
  tell(addresses: NodeAddresses): void {
    for (const peer of this.#peers) this.#deps.transport.send(peer, encodeAddresses([addresses]))
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const { transport, all, told, refused } = this.#deps
    const list = decodeAddresses(bytes)
    if (list === undefined || list.length > NODES_PER_MESSAGE_MAX) return refused(from)
    for (const one of list) told(one)
    if (this.#peers.has(from)) return
    this.#peers.add(from)
    const known = all()
    for (let at = 0; at < known.length; at += NODES_PER_MESSAGE_MAX) {
      transport.send(from, encodeAddresses(known.slice(at, at + NODES_PER_MESSAGE_MAX)))
    }
  }
}
