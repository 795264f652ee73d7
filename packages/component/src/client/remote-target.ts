/** What every client knows of remote networks. The code that connects is loaded on demand. */
import { channel } from 'node:diagnostics_channel'

/** A client's `socket` with this prefix names the directory of a context instead of a socket. */
export const REMOTE_PREFIX = 'context:'
/** With this prefix, it is `BRIDGE:SOCKET`: the other side of a bridge, through a local daemon. */
export const BRIDGE_PREFIX = 'bridge:'
/** The name in the certificate of every full node, so that it is valid at any address. */
export const API_HOST_NAME = 'mycelium-api.internal'
/** The response header that lists the addresses of all full nodes, separated by commas. */
export const ADDRESSES_HEADER = 'mycelium-addresses'
/** The response header of a node that reaches no majority. */
export const STALE_HEADER = 'mycelium-stale'
export const STALE_CHANNEL = 'mycelium:stale-answer'

/** Returns whether a client's `socket` leads to a remote network. */
export function isRemote(socket: string): boolean {
  return socket.startsWith(REMOTE_PREFIX) || socket.startsWith(BRIDGE_PREFIX)
}

/** Calls `listener` for each response of a node without a majority, until it is disposed of. */
export function onStaleAnswer(listener: () => void): Disposable {
  const responses = channel(STALE_CHANNEL)
  responses.subscribe(listener)
  return { [Symbol.dispose]: () => void responses.unsubscribe(listener) }
}
