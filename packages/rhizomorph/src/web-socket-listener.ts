import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http'
import type { Socket } from 'node:net'
import type { LinkSocket } from './link-socket.ts'
import type { Clock } from '@mycelium/interface'
import { type WebSocket, WebSocketServer } from 'ws'
import { inAddress } from './introduction-wire.ts'
import { createTlsServer, type TlsCredentials } from './tls-sockets.ts'
import { WEB_SOCKET_MESSAGE_BYTES_MAX, WEB_SOCKET_PATH, WebSocketStream } from './web-sockets.ts'

/** The maximum size of HTTP headers, with room for those that proxies add. */
const HEADER_BYTES_MAX = 8_192

export interface WebSocketListenerDeps {
  readonly clock: Clock
  /** Receives a socket whose peer has proven a key but is not yet authorized, and its name. */
  readonly onSocket: (socket: LinkSocket, name: string) => void
}

export interface WebSocketListenerInit {
  readonly credentials: TlsCredentials
  /** The timeout from connecting until the peer has proven a key. */
  readonly handshakeMs: number
  /** The maximum number of unauthenticated connections. More are closed at once. */
  readonly unauthenticatedMax: number
  readonly connectionsMax: number
}

/**
 * Accepts links tunneled through WebSockets, which carry the same TLS as direct links. The HTTP
 * layer authenticates nothing, and a proxy that terminates it sees only the amount of traffic.
 */
export class WebSocketListener {
  readonly #deps: WebSocketListenerDeps
  readonly #init: WebSocketListenerInit
  readonly #upgrades = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false, // encrypted data does not compress
    maxPayload: WEB_SOCKET_MESSAGE_BYTES_MAX,
  })
  /** The unauthenticated connections, each with a callback for when it authenticates. */
  readonly #unauthenticated = new Map<Socket, () => void>()

  constructor(deps: WebSocketListenerDeps, init: WebSocketListenerInit) {
    this.#deps = deps
    this.#init = init
  }

  /** Creates an HTTP server that is not yet listening. */
  createServer(): Server {
    const server = createServer({ maxHeaderSize: HEADER_BYTES_MAX }, refuseRequest)
    server.maxConnections = this.#init.connectionsMax
    server.on('connection', (socket: Socket) => this.#meet(socket))
    server.on('upgrade', (request, socket: Socket, head) => this.#upgrade(request, socket, head))
    return server
  }

  /** Closes all unauthenticated connections. */
  dropUnauthenticated(): void {
    for (const socket of this.#unauthenticated.keys()) socket.destroy()
  }

  #meet(socket: Socket): void {
    if (this.#unauthenticated.size >= this.#init.unauthenticatedMax) {
      socket.destroy()
      return
    }
    const { clock } = this.#deps
    const late = clock.now() + this.#init.handshakeMs
    const cancel = clock.schedule(late, () => socket.destroy())
    const known = (): void => {
      cancel()
      this.#unauthenticated.delete(socket)
    }
    this.#unauthenticated.set(socket, known)
    socket.once('close', known)
  }

  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    if (request.url !== WEB_SOCKET_PATH) {
      socket.on('error', () => {}) // errors of a rejected connection do not matter
      socket.end(
        `HTTP/1.1 404 ${STATUS_CODES[404]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`,
      )
      return
    }
    const { remoteAddress = '', remotePort = 0 } = socket
    const name = `ws://${inAddress(remoteAddress)}:${remotePort}`
    this.#upgrades.handleUpgrade(request, socket, head, (webSocket: WebSocket) => {
      // Each connection gets its own TLS server, so that we know whose handshake has finished.
      const { credentials, handshakeMs: handshakeTimeout } = this.#init
      const server = createTlsServer(
        { ...credentials, engine: 'node' }, // the addon needs a kernel socket
        { handshakeTimeout, maxConnections: 1 },
        (tls) => {
          this.#unauthenticated.get(socket)?.()
          this.#deps.onSocket(tls, name)
        },
      )
      server.emit('connection', new WebSocketStream(webSocket))
    })
  }
}

/** Rejects a plain HTTP request. */
function refuseRequest({ url }: IncomingMessage, response: ServerResponse): void {
  if (url === WEB_SOCKET_PATH) {
    response.writeHead(426, { Connection: 'close, upgrade', Upgrade: 'websocket' })
  } else {
    response.writeHead(404, { Connection: 'close' })
  }
  response.end()
}
