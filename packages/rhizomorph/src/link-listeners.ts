import type { AddressInfo, Server } from 'node:net'
import type { LinkSocket } from './link-socket.ts'
import type { Clock, Logger } from '@mycelium/interface'
import { GREETING_MAX, SESSIONS_MAX } from './channel-acceptor.ts'
import { LINKS_MAX } from './core/session-constants.ts'
import { inAddress, isWebSocketAddress } from './introduction-wire.ts'
import { closeServer, createTlsServer, listenOn, type TlsInit } from './tls-sockets.ts'
import type { WebSocketListener } from './web-socket-listener.ts'

const CONNECTIONS_MAX: number = SESSIONS_MAX + GREETING_MAX

/** Takes links inside WebSockets, for peers behind what lets only HTTP through. */
export interface WebSocketsInit {
  /** On the hosts of `listen`; 0 takes any. */
  readonly port: number
  /**
   * Where peers find it when a proxy leads there, as `wss://host` or `ws://host:port`; at most 16.
   *
   * @default `port` on the hosts of `reachable`
   */
  readonly addresses?: readonly string[]
}

export interface LinkListenersDeps {
  readonly clock: Clock
  readonly logger?: Logger
  /** The other end has proven a key, and nothing else; `name` is for people. */
  readonly onSocket: (socket: LinkSocket, name: string) => void
}

export interface LinkListenersInit {
  readonly tls: TlsInit
  readonly listen: { readonly hosts: readonly string[]; readonly port: number }
  readonly webSockets?: WebSocketsInit
  /** From a connection until its other end has proven a key. */
  readonly handshakeMs: number
}

/** Where links come in: as TLS, and as TLS inside WebSockets. */
export class LinkListeners {
  readonly #init: LinkListenersInit
  readonly #direct: HostServers
  readonly #webSockets: HostServers | undefined
  #door: WebSocketListener | undefined

  /** @throws {TypeError} an address is none. @throws {RangeError} there are too many */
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
    const bounds = { strangersMax: GREETING_MAX, connectionsMax: CONNECTIONS_MAX }
    const where = { hosts: listen.hosts, port: webSockets.port }
    this.#webSockets = new HostServers(where, logger, async () => {
      const { WebSocketListener } = await import('./web-socket-listener.ts')
      this.#door ??= new WebSocketListener(
        { clock, onSocket },
        { credentials: tls, handshakeMs, ...bounds },
      )
      return this.#door.createServer()
    })
  }

  get port(): number | undefined {
    return this.#direct.port
  }

  get webSocketPort(): number | undefined {
    return this.#webSockets?.port
  }

  /** What peers are told, who reach this node under `hosts`. */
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

  /** Takes nobody any more, and settles when all that came have gone. */
  async close(): Promise<void> {
    const closed = [this.#direct.close(), this.#webSockets?.close()]
    this.#door?.dropStrangers()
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
      // Otherwise `::` would want IPv4 too, where the port is taken by a host before it.
      const ipv6Only = this.#servers.length > 0
      try {
        await listenOn(server, { host, port: this.port ?? this.#where.port, ipv6Only })
      } catch (error) {
        // A machine without IPv6 has the other addresses still.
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
