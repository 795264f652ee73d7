import type { AddressInfo, Server } from 'node:net'
import type { LinkSocket } from './link-socket.ts'
import type { Clock, Logger } from '@mycelium/interface'
import { GREETING_MAX, SESSIONS_MAX } from './channel-acceptor.ts'
import { LINKS_MAX } from './core/session-constants.ts'
import { inAddress, isWebSocketAddress } from './introduction-wire.ts'
import { closeServer, createTlsServer, listenOn, type TlsInit } from './tls-sockets.ts'
import type { WebSocketListener } from './web-socket-listener.ts'

const CONNECTIONS_MAX: number = SESSIONS_MAX + GREETING_MAX

/** Options for accepting WebSocket links, for peers behind firewalls that allow only HTTP. */
export interface WebSocketsInit {
  /** The port on the hosts of `listen`. 0 picks a free one. */
  readonly port: number
  /**
   * The URLs to announce if a proxy forwards to the port, at most 16, as `wss://host` or
   * `ws://host:port`.
   *
   * @default `port` on the hosts of `reachable`
   */
  readonly addresses?: readonly string[]
}

export interface LinkListenersDeps {
  readonly clock: Clock
  readonly logger?: Logger
  /** Receives a socket whose peer has proven a key but is not yet authorized, and its name. */
  readonly onSocket: (socket: LinkSocket, name: string) => void
}

export interface LinkListenersInit {
  readonly tls: TlsInit
  readonly listen: { readonly hosts: readonly string[]; readonly port: number }
  readonly webSockets?: WebSocketsInit
  /** The timeout from connecting until the peer has proven a key. */
  readonly handshakeMs: number
}

/** The servers that accept links, as TLS and as TLS inside WebSockets. */
export class LinkListeners {
  readonly #init: LinkListenersInit
  readonly #direct: HostServers
  readonly #webSockets: HostServers | undefined
  #webSocketListener: WebSocketListener | undefined

  /**
   * @throws {TypeError} an address is invalid
   * @throws {RangeError} there are too many addresses
   */
  constructor({ clock, logger, onSocket }: LinkListenersDeps, init: LinkListenersInit) {
    const { tls, handshakeMs, listen, webSockets } = init
    checkAddresses(webSockets?.addresses ?? [])
    this.#init = init
    const limits = { handshakeTimeout: handshakeMs, maxConnections: CONNECTIONS_MAX }
    this.#direct = new HostServers(listen, logger, () =>
      createTlsServer(tls, limits, (socket) => {
        const { remoteAddress = '', remotePort = 0 } = socket
        onSocket(socket, `${remoteAddress}:${remotePort}`)
      }),
    )
    if (webSockets === undefined) return
    const bounds = { unauthenticatedMax: GREETING_MAX, connectionsMax: CONNECTIONS_MAX }
    const where = { hosts: listen.hosts, port: webSockets.port }
    this.#webSockets = new HostServers(where, logger, async () => {
      const { WebSocketListener } = await import('./web-socket-listener.ts')
      this.#webSocketListener ??= new WebSocketListener(
        { clock, onSocket },
        { credentials: tls, handshakeMs, ...bounds },
      )
      return this.#webSocketListener.createServer()
    })
  }

  get port(): number | undefined {
    return this.#direct.port
  }

  get webSocketPort(): number | undefined {
    return this.#webSockets?.port
  }

  /** Returns the WebSocket URLs to announce to peers that reach this node at `hosts`. */
  webSocketsAt(hosts: readonly string[]): readonly string[] {
    const port = this.webSocketPort
    if (port === undefined) return []
    const { addresses = [] } = this.#init.webSockets ?? {}
    if (addresses.length > 0) return addresses
    return hosts.map((host) => `ws://${inAddress(host)}:${port}`).filter(isWebSocketAddress)
  }

  /** Rejects with the system's error when there is a port on which no host can be listened on. */
  async listen(): Promise<void> {
    await this.#direct.listen()
    await this.#webSockets?.listen()
  }

  /** Stops accepting, and resolves when all accepted connections have closed. */
  async close(): Promise<void> {
    const closed = [this.#direct.close(), this.#webSockets?.close()]
    this.#webSocketListener?.dropUnauthenticated()
    await Promise.all(closed)
  }
}

function checkAddresses(addresses: readonly string[]): void {
  if (addresses.length > LINKS_MAX) {
    throw new RangeError(`addresses must be at most ${LINKS_MAX}, got ${addresses.length}`)
  }
  const wrong = addresses.find((address) => !isWebSocketAddress(address))
  if (wrong === undefined) return
  throw new TypeError(`addresses must be as wss://host or ws://host:port, got ${wrong}`)
}

/** A server for each host, all with one port. */
class HostServers {
  readonly #where: { readonly hosts: readonly string[]; readonly port: number }
  readonly #logger: Logger | undefined
  readonly #create: () => Server | Promise<Server>
  readonly #servers: Server[] = []
  #isClosed = false

  constructor(
    where: { readonly hosts: readonly string[]; readonly port: number },
    logger: Logger | undefined,
    create: () => Server | Promise<Server>,
  ) {
    this.#where = where
    this.#logger = logger
    this.#create = create
  }

  get port(): number | undefined {
    return (this.#servers[0]?.address() as AddressInfo | null | undefined)?.port
  }

  async listen(): Promise<void> {
    for (const host of this.#where.hosts) {
      const server = await this.#create()
      // Otherwise `::` would also bind IPv4, where an earlier host already has the port.
      const ipv6Only = this.#servers.length > 0
      try {
        await listenOn(server, { host, port: this.port ?? this.#where.port, ipv6Only })
      } catch (error) {
        // A machine without IPv6 can still use its other addresses.
        if (this.#servers.length === 0) throw error
        this.#logger?.log('warn', 'cannot listen for links', { host, error: String(error) })
        continue
      }
      if (this.#isClosed) await closeServer(server)
      else this.#servers.push(server)
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#servers.map(async (server) => await closeServer(server)))
  }
}
