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

/** Enough for what proxies add. */
const HEADER_BYTES_MAX = 8_192

export interface WebSocketListenerDeps {
  readonly clock: Clock
  /** The other end has proven a key, and nothing else; `name` is for people. */
  readonly onSocket: (socket: LinkSocket, name: string) => void
}

export interface WebSocketListenerInit {
  readonly credentials: TlsCredentials
  /** From a connection until its other end has proven a key. */
  readonly handshakeMs: number
  /** Connections that have not come so far. More are closed at once. */
  readonly strangersMax: number
  readonly connectionsMax: number
}

/**
 * Takes links that come inside WebSockets: HTTP, in it a WebSocket, in that the same TLS as
 * everywhere. HTTP proves nothing, and whoever ends it on the way sees how much, not what.
 */
export class WebSocketListener {
  readonly #deps: WebSocketListenerDeps
  readonly #init: WebSocketListenerInit
  readonly #upgrades = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false, // what goes through looks like noise
    maxPayload: WEB_SOCKET_MESSAGE_BYTES_MAX,
  })
  /** Connections that have proven nothing yet, with what to call when they have. */
  readonly #strangers = new Map<Socket, () => void>()

  constructor(deps: WebSocketListenerDeps, init: WebSocketListenerInit) {
    this.#deps = deps
    this.#init = init
  }

  /** Not listening yet. */
  createServer(): Server {
    const server = createServer({ maxHeaderSize: HEADER_BYTES_MAX }, refuseRequest)
    server.maxConnections = this.#init.connectionsMax
    server.on('connection', (socket: Socket) => this.#meet(socket))
    server.on('upgrade', (request, socket: Socket, head) => this.#upgrade(request, socket, head))
    return server
  }

  /** Closes all that have proven nothing. */
  dropStrangers(): void {
    for (const socket of this.#strangers.keys()) socket.destroy()
  }

  #meet(socket: Socket): void {
    if (this.#strangers.size >= this.#init.strangersMax) {
      socket.destroy()
      return
    }
    const { clock } = this.#deps
    const late = clock.now() + this.#init.handshakeMs
    const cancel = clock.schedule(late, () => socket.destroy())
    const known = (): void => {
      cancel()
      this.#strangers.delete(socket)
    }
    this.#strangers.set(socket, known)
    socket.once('close', known)
  }

  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    if (request.url !== WEB_SOCKET_PATH) {
      socket.on('error', () => {}) // it is closed, whatever it says
      socket.end(
        `HTTP/1.1 404 ${STATUS_CODES[404]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`,
      )
      return
    }
    const { remoteAddress = '', remotePort = 0 } = socket
    const name = `ws://${inAddress(remoteAddress)}:${remotePort}`
    this.#upgrades.handleUpgrade(request, socket, head, (webSocket: WebSocket) => {
      // A server of its own: of one for all nobody would know whose handshake is done.
      const { credentials, handshakeMs: handshakeTimeout } = this.#init
      const server = createTlsServer(
        { ...credentials, engine: 'node' }, // there is no socket of the system inside
        { handshakeTimeout, maxConnections: 1 },
        (tls) => {
          this.#strangers.get(socket)?.()
          this.#deps.onSocket(tls, name)
        },
      )
      server.emit('connection', new WebSocketStream(webSocket))
    })
  }
}

/** Whoever asks for a page. */
function refuseRequest({ url }: IncomingMessage, response: ServerResponse): void {
  if (url === WEB_SOCKET_PATH) {
    response.writeHead(426, { Connection: 'close, upgrade', Upgrade: 'websocket' })
  } else {
    response.writeHead(404, { Connection: 'close' })
  }
  response.end()
}
