/**
 * Runs a fabric as a service in an existing libp2p host, which may have non-member peers and other
 * protocols.
 */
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
import { checkReleasedOptions, type Shape } from '@mycelium/interface/arguments'
import { type FabricInit, resolveConfig } from './config.ts'
import type { MeshHost } from './mesh-host.ts'
import { Mesh } from './mesh.ts'
import { patchedYamux } from './muxer.ts'
import type { FabricDeps, FabricService } from './types.ts'

const YAMUX_PROTOCOL = '/yamux/1.0.0'

/** The options of `createFabric` that the host does not decide. `mayConnect` sees only members. */
export interface FabricServiceInit
  extends
    Defaulted<FabricDeps>,
    Pick<
      FabricInit,
      'nodeType' | 'peers' | 'mayConnect' | 'heartbeatMs' | 'pingTimeoutMs' | 'dialDelayMsMax'
    > {}

/** The libp2p components that this service uses. */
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
  /** The host's identify service, if it has one. */
  readonly identify?: Identify
}

const FABRIC_SERVICE_INIT: Shape<FabricServiceInit> = {
  logger: 'object?',
  clock: 'object?',
  random: 'object?',
  peers: 'array?',
  nodeType: 'string?',
  mayConnect: 'function?',
  heartbeatMs: 'number?',
  pingTimeoutMs: 'number?',
  dialDelayMsMax: 'number?',
}

/**
 * Creates a service for `services` of `createLibp2p`. It uses only connections on which membership
 * was proven.
 *
 * `createLibp2p` rejects unless `membership.secure(...)` is its first connection encrypter and
 * `membership.service` is one of its services. It also rejects if `init` is invalid, like
 * `createFabric`.
 */
export function fabric(
  init: FabricServiceInit = {},
): (components: FabricComponents) => FabricService {
  checkReleasedOptions('fabric', init, FABRIC_SERVICE_INIT)
  return (components) => new GuestFabric(components, init)
}

class GuestFabric extends Mesh implements Startable {
  readonly [Symbol.toStringTag] = '@mycelium/fabric'
  /** Without the membership service, a revoked member would keep its connection. */
  readonly [serviceDependencies] = [MEMBERSHIP_PROTOCOL]
  readonly #host: MeshHost

  constructor(components: FabricComponents, init: FabricServiceInit) {
    const config = resolveConfig({ ...init, privateKey: components.privateKey })
    // Keep extra connections to a member open, because they may carry the host's streams.
    super(init, { ...config, links: { ...config.links, lingerMs: undefined } })
    this.#host = meshHostOf(components)
    const muxers = components.upgrader.getStreamMuxers()
    const yamux = muxers.get(YAMUX_PROTOCOL)
    if (yamux !== undefined) muxers.set(YAMUX_PROTOCOL, patchedYamux(yamux))
  }

  // libp2p calls the hooks below only on services that have `start` and `stop`.
  start(): void {}
  stop(): void {}

  /** Starts the fabric, now that the host can dial. */
  async afterStart(): Promise<void> {
    const attached = this.attach(this.#host)
    this.begin()
    await attached
  }

  /** Stops the fabric only after the host has closed its connections gracefully. */
  afterStop(): void {
    this.end()
  }
}

const isProof = (encryption = ''): boolean => encryption.startsWith(`${HANDSHAKE_PROTOCOL}/`)
const isProven = ({ encryption }: Connection): boolean => isProof(encryption)

function meshHostOf(components: FabricComponents): MeshHost {
  const { events, upgrader, registrar, connectionManager, addressManager } = components
  const encryptions = [...upgrader.getConnectionEncrypters().keys()]
  // A dialler uses the first common encrypter, so a later one would never be chosen.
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
      // Otherwise libp2p would reuse an existing connection, even one without the proof.
      const force = !connectionManager.getConnections(peerIdFromString(peer)).every(isProven)
      const connection = await connectionManager.openConnection(addresses, { signal, force })
      if (isProven(connection)) return
      const error = new Error('no proof of membership')
      // The host may share an unforced connection. Forced ones would pile up, one per attempt.
      if (force) connection.abort(error)
      throw error
    },
    identify: async (connection) => await components.identify?.identify(connection),
  }
}
