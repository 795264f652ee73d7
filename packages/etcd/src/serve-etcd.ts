import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { createServer, type TLSSocket } from 'node:tls'
import { serveGrpc } from '@mycelium/grpc'
import type { Clock, Closable } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import type { KeySpace } from '@mycelium/spores'
import type { Credentials } from './authority.ts'
import { clusterService, type EtcdMember } from './cluster-service.ts'
import { CONNECTIONS_MAX, HANDSHAKE_MS_MAX, KEEP_ALIVE_MS, REQUEST_BYTES_MAX } from './constants.ts'
import { gateway } from './gateway.ts'
import { kvService } from './kv-service.ts'
import { leaseService } from './lease-service.ts'
import { Store } from './store.ts'
import { watchService } from './watch-service.ts'

export interface EtcdDeps {
  readonly space: KeySpace
  readonly clock?: Clock
  /**
   * Decides whether a client with a valid certificate is admitted.
   * @default all are admitted
   */
  readonly admits?: (client: X509Certificate) => boolean
  /**
   * Returns the other servers, for the member list.
   * @default none
   */
  readonly others?: () => readonly EtcdMember[]
}

export interface EtcdInit {
  /** The server's credentials. Clients need a certificate from the same CA. */
  readonly credentials: Credentials
  /** @default '127.0.0.1' */
  readonly host?: string
  /** @default 0, which picks a free port */
  readonly port?: number
  /**
   * This node's id in the shared state.
   * @default 'self'
   */
  readonly self?: string
  /**
   * The cluster name, which must be the same on all servers of the space.
   * @default 'mycelium'
   */
  readonly cluster?: string
}

/** A running etcd server. Disposing of it closes all connections. */
export interface EtcdServer extends AsyncDisposable {
  readonly port: number
  /** Closes the connections of clients that are no longer admitted. */
  review(): void
}

const ETCD_INIT: Shape<EtcdInit> = {
  credentials: 'object',
  host: 'string?',
  port: 'number?',
  self: 'string?',
  cluster: 'string?',
}

/** Serves a key space to etcd clients over TLS. Rejects if it cannot listen. */
export async function serveEtcd(deps: EtcdDeps, init: EtcdInit): Promise<EtcdServer & Closable> {
  checkFactory('serveEtcd', [deps, { space: 'object' }], [init, ETCD_INIT])
  const { space, clock = createSystemClock(), admits = () => true, others = () => [] } = deps
  const { credentials, host = '127.0.0.1', port = 0, self = 'self', cluster = 'mycelium' } = init
  const store = new Store(space, { cluster, self })
  const methods = {
    ...kvService(store),
    ...watchService(store, clock),
    ...leaseService(store),
    ...clusterService(store, { self, others }),
  }
  const http = createHttpServer(gateway(store, methods))
  const sockets = new Set<Socket>()
  const clients = new Map<TLSSocket, X509Certificate>()
  const server = createServer({
    ...credentials,
    requestCert: true,
    // gRPC clients offer only h2. A client that offers both wants JSON.
    ALPNProtocols: ['http/1.1', 'h2'],
    handshakeTimeout: HANDSHAKE_MS_MAX,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  })
  server.maxConnections = CONNECTIONS_MAX
  server.on('connection', (socket: Socket) => {
    sockets.add(socket.on('close', () => sockets.delete(socket)))
  })
  server.on('tlsClientError', (_, socket) => socket.destroy())
  server.on('secureConnection', (socket) => {
    const client = socket.getPeerX509Certificate()
    if (client === undefined || !admits(client)) return void socket.destroy()
    clients.set(socket, client)
    socket.on('close', () => clients.delete(socket))
    if (socket.alpnProtocol !== 'h2') http.emit('connection', socket)
    else serveGrpc(socket, methods, { requestBytesMax: REQUEST_BYTES_MAX })
  })
  await once(server.listen(port, host), 'listening')
  server.on('error', () => {}) // one connection could not be accepted; its client retries
  const close = async (): Promise<void> => {
    const closed = server[Symbol.asyncDispose]()
    for (const socket of [...clients.keys(), ...sockets]) socket.destroy()
    await closed
  }
  return {
    port: (server.address() as AddressInfo).port,
    review: () => {
      for (const [socket, client] of clients) if (!admits(client)) socket.destroy()
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
