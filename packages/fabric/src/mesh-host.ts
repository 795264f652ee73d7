import type {
  Connection,
  Libp2pEvents,
  StreamHandler,
  StreamHandlerOptions,
  TypedEventTarget,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { NodeId } from '@mycelium/interface'

/** What a fabric needs of a libp2p host, its own or that of somebody else. */
export interface MeshHost {
  readonly events: TypedEventTarget<Pick<Libp2pEvents, 'connection:open' | 'peer:identify'>>
  /** Protocols of the encrypters that prove a peer. */
  readonly encryptions: readonly string[]
  addresses(): readonly Multiaddr[]
  connections(): readonly Connection[]
  /** Of a connection, not of its peer, who may have others. The rest is not the fabric's. */
  isProven(connection: Connection): boolean
  handle(protocol: string, handler: StreamHandler, options: StreamHandlerOptions): Promise<void>
  /** Makes a proven connection, or rejects. */
  dial(peer: NodeId, addresses: Multiaddr[], signal: AbortSignal): Promise<unknown>
  /** Brings about a `peer:identify`, or rejects. */
  identify(connection: Connection): Promise<unknown>
}

/** Handlers by protocol, which see no stream of a connection without the proof: it is reset. */
export async function handleProven(
  host: MeshHost,
  handlers: readonly (readonly [string, StreamHandler])[],
  options: StreamHandlerOptions,
): Promise<void> {
  const guard =
    (handler: StreamHandler): StreamHandler =>
    (stream, connection) =>
      host.isProven(connection)
        ? handler(stream, connection)
        : stream.abort(new Error('no proof of membership'))
  await Promise.all(handlers.map(([protocol, one]) => host.handle(protocol, guard(one), options)))
}
