import type {
  Connection,
  Libp2pEvents,
  StreamHandler,
  StreamHandlerOptions,
  TypedEventTarget,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { NodeId } from '@mycelium/interface'

/** What a fabric needs from a libp2p host, whether it owns the host or not. */
export interface MeshHost {
  readonly events: TypedEventTarget<Pick<Libp2pEvents, 'connection:open' | 'peer:identify'>>
  /** The protocol IDs of the encrypters that authenticate a peer. */
  readonly encryptions: readonly string[]
  addresses(): readonly Multiaddr[]
  connections(): readonly Connection[]
  /** Returns true if this connection is authenticated. The fabric ignores the peer's other ones. */
  isProven(connection: Connection): boolean
  handle(protocol: string, handler: StreamHandler, options: StreamHandlerOptions): Promise<void>
  /** Makes an authenticated connection, or rejects. */
  dial(peer: NodeId, addresses: Multiaddr[], signal: AbortSignal): Promise<unknown>
  /** Dials one relayed address, independently of `dial`. If absent, `dial` takes those too. */
  dialRelayed?(address: Multiaddr, signal: AbortSignal): Promise<unknown>
  /** Triggers a `peer:identify` event, or rejects. */
  identify(connection: Connection): Promise<unknown>
}

/** Registers handlers by protocol. Streams on unauthenticated connections are reset instead. */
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
