import type { Server } from 'node:net'
import type { LinkSocket } from './link-socket.ts'
import type { Clock, Logger } from '@mycelium/interface'
import { listenOnHosts, type ListenOnHostsInit, portOf } from '@mycelium/interface/net'
import { GREETING_MAX } from './channel-acceptor.ts'
import { LINKS_MAX } from './core/session-constants.ts'
import { inAddress, isWebSocketAddress } from './introduction-wire.ts'
import { createTlsServer, type TlsInit } from './tls-sockets.ts'
import type { WebSocketListener } from './web-socket-listener.ts'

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
  /** The ports to try, in order, if that of `listen` is taken. */
  readonly fallbackPorts?: readonly number[]
  readonly webSockets?: WebSocketsInit
  /** The timeout from connecting until the peer has proven a key. */
  readonly handshakeMs: number
  readonly sessionsMax: number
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
    const { tls, handshakeMs, listen, fallbackPorts = [], webSockets } = init
    checkAddresses(webSockets?.addresses ?? [])
    this.#init = init
    const connectionsMax = init.sessionsMax + GREETING_MAX
    const limits = { handshakeTimeout: handshakeMs, maxConnections: connectionsMax }
    const direct = { hosts: listen.hosts, ports: [listen.port, ...fallbackPorts] }
    this.#direct = new HostServers(direct, logger, () =>
      createTlsServer(tls, limits, (socket) => {
        const { remoteAddress = '', remotePort = 0 } = socket
        onSocket(socket, `${remoteAddress}:${remotePort}`)
      }),
    )
    if (webSockets === undefined) return
    const bounds = { unauthenticatedMax: GREETING_MAX, connectionsMax }
    const where = { hosts: listen.hosts, ports: [webSockets.port] }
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

  /** Closes the ports, or opens those that are closed. Accepted connections stay. */
  setListening(isListening: boolean): void {
    for (const servers of [this.#direct, this.#webSockets]) servers?.setListening(isListening)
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

type Where = Pick<ListenOnHostsInit, 'hosts' | 'ports'>

/** A server for each host, all with one port. */
class HostServers {
  readonly #where: Where
  readonly #logger: Logger | undefined
  readonly #create: () => Server | Promise<Server>
  readonly #servers: Server[] = []
  #isClosed = false
  #isOpening = false

  constructor(where: Where, logger: Logger | undefined, create: () => Server | Promise<Server>) {
    this.#where = where
    this.#logger = logger
    this.#create = create
  }

  get port(): number | undefined {
    return portOf(this.#servers)
  }

  async listen(): Promise<void> {
    const skipped = (host: string, error: unknown): void =>
      this.#logger?.log('warn', 'cannot listen for links', { host, error: String(error) })
    this.#servers.push(...(await listenOnHosts({ ...this.#where, create: this.#create, skipped })))
    if (this.#isClosed) await this.close()
  }

  setListening(isListening: boolean): void {
    if (!isListening) for (const server of this.#servers.splice(0)) server.close()
    if (!isListening || this.#isOpening || this.#servers.length > 0) return
    this.#isOpening = true
    this.listen()
      .catch((error: unknown) =>
        this.#logger?.log('warn', 'cannot listen for links', { error: String(error) }),
      )
      .finally(() => (this.#isOpening = false))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    const open = this.#servers.filter((server) => server.listening)
    await Promise.all(open.map((server) => server[Symbol.asyncDispose]()))
  }
}
