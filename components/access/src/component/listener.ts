/** The HTTPS listener for remote commands. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { PortError } from '@mycelium/component'
import { ConnectionSet } from './connection-set.ts'

const HANDSHAKE_MS_MAX = 10_000
/** How often the time limit of requests is checked. */
const CHECK_INTERVAL_MS = 2_000
const TLS = { minVersion: 'TLSv1.3' } as const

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
  /** Notes that a connection has a valid key, so that no newer one displaces it. */
  recognize(socket: Socket): void
  /** Shows another certificate to new connections. */
  renew(credentials: Pick<ListenerInit, 'key' | 'cert'>): void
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
    ...TLS,
    handshakeTimeout: HANDSHAKE_MS_MAX,
    connectionsCheckingInterval: CHECK_INTERVAL_MS,
  })
  server.maxRequestsPerSocket = 1
  const connections = new ConnectionSet()
  server.on('connection', (socket: Socket) => connections.admitStranger(socket))
  route(server)
  await once(server.listen({ host, port }), 'listening').catch((cause: NodeJS.ErrnoException) => {
    throw new PortError('accessPort', cause)
  })
  server.on('error', () => {}) // a failed accept(2) loses only that connection
  return {
    port: (server.address() as AddressInfo).port,
    recognize: (socket) => connections.recognize(socket),
    renew: (next) => server.setSecureContext({ ...next, ...TLS }),
    [Symbol.asyncDispose]: async () => {
      const closed = once(server.close(), 'close')
      connections[Symbol.dispose]()
      await closed
    },
  }
}
