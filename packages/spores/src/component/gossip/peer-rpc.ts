/**
 * Exchanges addresses with nodes of releases that have no signed entries. Such a node sends its
 * address book on every new link, so only a peer that has done that is ever sent anything.
 */
import {
  type PeerDeclaration,
  type PeerDeps,
  PeerMessage,
  type TransportDeps,
} from '@mycelium/component/peers'
import type { NodeId } from '@mycelium/interface'
import { decodeAddresses, encodeAddresses, type NodeAddresses } from './address-wire.ts'

/** The maximum number of nodes in a message that the older releases accept. */
const NODES_PER_MESSAGE_MAX = 32

const ADDRESSES = new PeerMessage<readonly NodeAddresses[]>({
  name: 'peers',
  summary: 'exchange the addresses of members, as older releases do',
  callers: 'members',
  message: {
    encode: encodeAddresses,
    decode: (bytes: Uint8Array) => {
      const list = decodeAddresses(bytes)
      return list && list.length <= NODES_PER_MESSAGE_MAX ? list : undefined
    },
  },
})

export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'transport',
    spec: {
      name: 'gossip',
      summary: 'exchange the signed addresses of members, and whether they are alive',
      callers: 'members',
    },
  },
  ADDRESSES,
]

export interface OlderPeersDeps extends PeerDeps, TransportDeps {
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
    const transport = ADDRESSES.transportOf(deps)
    transport.addEventListener('peer:down', ({ detail }) => this.#peers.delete(detail.peer), {
      signal,
    })
    const options = { signal, onMalformed: deps.refused }
    ADDRESSES.listen(deps, (list, from) => this.#receive(from, list), options)
  }

  /** The connected nodes of older releases. */
  get peers(): readonly NodeId[] {
    return [...this.#peers]
  }

  /** Passes on a change of addresses. */
  tell(addresses: NodeAddresses): void {
    ADDRESSES.send(this.#deps, [addresses], this.#peers)
  }

  #receive(from: NodeId, list: readonly NodeAddresses[]): void {
    const { all, told } = this.#deps
    for (const one of list) told(one)
    if (this.#peers.has(from)) return
    this.#peers.add(from)
    const known = all()
    for (let at = 0; at < known.length; at += NODES_PER_MESSAGE_MAX) {
      ADDRESSES.send(this.#deps, known.slice(at, at + NODES_PER_MESSAGE_MAX), [from])
    }
  }
}
