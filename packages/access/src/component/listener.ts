/** The HTTPS listener, with its limits on connections. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { PortError } from '@mycelium/component'

/** The most connections, and the most from one address. Each carries one request. */
const CONNECTIONS_MAX = 256
const CONNECTIONS_OF_ADDRESS_MAX = 32
const HANDSHAKE_MS_MAX = 10_000
/** How often the time limit of requests is checked. */
const CHECK_INTERVAL_MS = 2_000
/** The idle time after which TCP checks that a client still exists. */
const KEEP_ALIVE_MS = 30_000

export interface ListenerInit {
  readonly host: string | undefined
  readonly port: number
  readonly key: string
  readonly cert: string
  /** Adds the routes, before the server listens. */
  readonly route: (server: Server) => void
}

export interface Listener extends AsyncDisposable {
  readonly port: number
}

/** Starts to listen. Rejects with a `PortError` if the port cannot be used. */
export async function listen({
  host,
  port,
  route,
  ...credentials
}: ListenerInit): Promise<Listener> {
  const server = createServer({
    ...credentials,
    minVersion: 'TLSv1.3',
    handshakeTimeout: HANDSHAKE_MS_MAX,
    connectionsCheckingInterval: CHECK_INTERVAL_MS,
  })
  server.maxConnections = CONNECTIONS_MAX
  server.maxRequestsPerSocket = 1
  const open = new Map<Socket, string | undefined>()
  server.on('connection', (socket: Socket) => {
    const { remoteAddress } = socket.setKeepAlive(true, KEEP_ALIVE_MS)
    const others = [...open.values()].filter((address) => address === remoteAddress)
    if (others.length >= CONNECTIONS_OF_ADDRESS_MAX) socket.destroy()
    else
      open.set(
        socket.once('close', () => open.delete(socket)),
        remoteAddress,
      )
  })
  route(server)
  await once(server.listen({ host, port }), 'listening').catch((cause: NodeJS.ErrnoException) => {
    throw new PortError('accessPort', cause)
  })
  server.on('error', () => {}) // a failed accept(2) loses only that connection
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => {
      const closed = once(server.close(), 'close')
      for (const socket of open.keys()) socket.destroy()
      await closed
    },
  }
}
