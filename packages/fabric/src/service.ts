/** A fabric as a guest in a libp2p host, which has strangers and protocols of its own. */
import type { Identify } from '@libp2p/identify'
import {
  type Connection,
  type DialOptions,
  type Libp2pEvents,
  type PeerId,
  type PrivateKey,
  serviceDependencies,
  type Startable,
  type StreamHandler,
  type StreamHandlerOptions,
  type TypedEventTarget,
  type Upgrader,
} from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import { HANDSHAKE_PROTOCOL, MEMBERSHIP_PROTOCOL } from '@mycelium/identity'
import type { Defaulted } from '@mycelium/interface'
import { type FabricInit, resolveConfig } from './config.ts'
import type { MeshHost } from './mesh-host.ts'
import { Mesh } from './mesh.ts'
import { mendedYamux } from './muxer.ts'
import type { FabricDeps, FabricService } from './types.ts'

const YAMUX_PROTOCOL = '/yamux/1.0.0'

/** As for `createFabric`, without what the host decides. `mayConnect` is asked of members only. */
export interface FabricServiceInit
  extends
    Defaulted<FabricDeps>,
    Pick<
      FabricInit,
      'nodeType' | 'peers' | 'mayConnect' | 'heartbeatMs' | 'pingTimeoutMs' | 'dialDelayMsMax'
    > {}

/** What libp2p gives to a service, as far as this one uses it. */
export interface FabricComponents {
  readonly privateKey: PrivateKey
  readonly events: TypedEventTarget<Libp2pEvents>
  readonly upgrader: Pick<Upgrader, 'getConnectionEncrypters' | 'getStreamMuxers'>
  readonly registrar: {
    handle(protocol: string, handler: StreamHandler, options?: StreamHandlerOptions): Promise<void>
  }
  readonly connectionManager: {
    getConnections(peer?: PeerId): Connection[]
    openConnection(addresses: Multiaddr[], options?: DialOptions): Promise<Connection>
  }
  readonly addressManager: { getAddresses(): Multiaddr[] }
  /** The host's service of that name. */
  readonly identify?: Identify
}

/**
 * For `services` of `createLibp2p`. It uses only connections on which membership was proved.
 *
 * `createLibp2p` rejects unless `membership.secure(...)` is its first connection encrypter and
 * `membership.service` one of its services, and with what `createFabric` throws for `init`.
 */
export function fabric(
  init: FabricServiceInit = {},
): (components: FabricComponents) => FabricService {
  return (components) => new GuestFabric(components, init)
}

class GuestFabric extends Mesh implements Startable {
  readonly [Symbol.toStringTag] = '@mycelium/fabric'
  /** Without it a revoked member would keep its connection. */
  readonly [serviceDependencies] = [MEMBERSHIP_PROTOCOL]
  readonly #host: MeshHost

  constructor(components: FabricComponents, init: FabricServiceInit) {
    const config = resolveConfig({ ...init, privateKey: components.privateKey })
    // A second connection to a member stays: it may carry streams of the host.
    super(init, { ...config, links: { ...config.links, lingerMs: undefined } })
    this.#host = meshHostOf(components)
    const muxers = components.upgrader.getStreamMuxers()
    const yamux = muxers.get(YAMUX_PROTOCOL)
    if (yamux !== undefined) muxers.set(YAMUX_PROTOCOL, mendedYamux(yamux))
  }

  // libp2p calls the hooks below only of what has these two.
  start(): void {}
  stop(): void {}

  /** The host can dial by now. */
  async afterStart(): Promise<void> {
    const attached = this.attach(this.#host)
    this.begin()
    await attached
  }

  /** The host has closed its connections by now, in order: the fabric would cut them. */
  afterStop(): void {
    this.end()
  }
}

const isProof = (encryption = ''): boolean => encryption.startsWith(`${HANDSHAKE_PROTOCOL}/`)
const isProven = ({ encryption }: Connection): boolean => isProof(encryption)

function meshHostOf(components: FabricComponents): MeshHost {
  const { events, upgrader, registrar, connectionManager, addressManager } = components
  const encryptions = [...upgrader.getConnectionEncrypters().keys()]
  // Who dials gets the first that both have: behind another one the proof would never be chosen.
  if (!isProof(encryptions[0])) {
    const got = encryptions.join(', ') || 'none'
    throw new TypeError(`connectionEncrypters must begin with membership.secure(...), got ${got}`)
  }
  return {
    events,
    encryptions: encryptions.filter(isProof),
    addresses: () => addressManager.getAddresses(),
    connections: () => connectionManager.getConnections(),
    isProven,
    handle: (...handler) => registrar.handle(...handler),
    dial: async (peer, addresses, signal) => {
      // libp2p would hand out the connection that it has, with or without the proof.
      const force = !connectionManager.getConnections(peerIdFromString(peer)).every(isProven)
      const connection = await connectionManager.openConnection(addresses, { signal, force })
      if (isProven(connection)) return
      const error = new Error('no proof of membership')
      // The first one may be shared with a dial of the host; more would pile up, one for each try.
      if (force) connection.abort(error)
      throw error
    },
    identify: async (connection) => await components.identify?.identify(connection),
  }
}
