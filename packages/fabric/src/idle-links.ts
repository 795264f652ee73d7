import type { Connection } from '@libp2p/interface'

/**
 * Returns true if this end may close the connection once no transport uses it. Only the end that
 * opened it does, and not while it carries another protocol or this node's relay reservation.
 *
 * @param ownAddresses - the addresses of this node
 */
export function mayClose(connection: Connection, ownAddresses: readonly string[]): boolean {
  const viaPeer = `/p2p/${connection.remotePeer.toString()}/p2p-circuit`
  return (
    connection.direction === 'outbound' &&
    connection.streams.every(({ protocol }) => protocol.startsWith('/mycelium/')) &&
    !ownAddresses.some((address) => address.includes(viaPeer))
  )
}
