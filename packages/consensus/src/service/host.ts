/** What the services of this package need from a libp2p host, and how they name its peers. */
import type {
  Connection,
  Libp2pEvents,
  PeerId,
  PrivateKey,
  StreamHandler,
  StreamHandlerOptions,
  TypedEventTarget,
} from '@libp2p/interface'
import { CODE_P2P, multiaddr, type Multiaddr } from '@multiformats/multiaddr'
import { nodeIdOf, publicKeyIn } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { signerOf } from '../peer-arguments.ts'

/** The components of a libp2p host that a service uses. `createLibp2p` supplies them. */
export interface HostComponents {
  readonly privateKey: PrivateKey
  readonly events: TypedEventTarget<Libp2pEvents>
  readonly registrar: {
    handle(protocol: string, handler: StreamHandler, options?: StreamHandlerOptions): Promise<void>
    unhandle(protocol: string): Promise<void>
  }
  readonly connectionManager: {
    getConnections(): Connection[]
    openConnection(addresses: Multiaddr[], options?: { signal?: AbortSignal }): Promise<Connection>
  }
}

/**
 * A multiaddr that ends with `/p2p/ID`, or only a peer ID if the host can find the address. A peer
 * with several addresses is listed once for each.
 */
export type PeerAddress = string | PeerId | Multiaddr

/** The addresses of each peer. */
export type AddressBook = ReadonlyMap<NodeId, readonly Multiaddr[]>

/**
 * Returns the ID of a host.
 * @throws {TypeError} these are not the components of a host with an Ed25519 key
 */
export function selfOf(components: HostComponents): NodeId {
  checkFields('components', components, {
    events: ['addEventListener'],
    registrar: ['handle', 'unhandle'],
    connectionManager: ['getConnections', 'openConnection'],
  })
  return nodeIdOf(signerOf('privateKey', components.privateKey).publicKey)
}

/** @throws {TypeError} an entry is not the address of a peer with an Ed25519 key */
export function addressBookOf(name: string, peers: readonly PeerAddress[]): AddressBook {
  const book = new Map<NodeId, Multiaddr[]>()
  for (const [index, peer] of peers.entries()) {
    checkType(`${name}[${index}]`, peer, 'string|object')
    const text = String(peer)
    const complaint = `${name}[${index}] must be an Ed25519 peer ID, or a multiaddr with one`
    let address: Multiaddr
    try {
      address = multiaddr(text.startsWith('/') ? text : `/p2p/${text}`)
    } catch (cause) {
      throw new TypeError(`${complaint}, got ${JSON.stringify(text)}`, { cause })
    }
    const { code, value = '' } = address.getComponents().at(-1) ?? {}
    if (code !== CODE_P2P || publicKeyIn(value) === undefined) {
      throw new TypeError(`${complaint}, got ${JSON.stringify(text)}`)
    }
    book.set(value as NodeId, [...(book.get(value as NodeId) ?? []), address])
  }
  return book
}

/**
 * Returns the libp2p protocol of the group with this name.
 * @throws {RangeError} the name cannot be a part of it
 */
export function protocolOf(service: string, name: string): string {
  if (/^[\w.-]{1,64}$/.test(name)) return `/mycelium/${service}/${name}/1.0`
  throw new RangeError(
    `name must be 1 to 64 letters, digits, ".", "-" or "_", got ${JSON.stringify(name)}`,
  )
}
