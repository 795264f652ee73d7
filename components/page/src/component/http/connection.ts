/** Speaks HTTPS on one connection, or redirects a client that speaks plain HTTP. */
import { createServer } from 'node:http'
import { createSecureServer } from 'node:http2'
import type { Server, Socket } from 'node:net'
import type { Credentials } from '../certificates.ts'
import type { Exchange } from './exchange.ts'

/** How long a connection stays open without a response or a heartbeat. */
const IDLE_MS_MAX = 30_000
/** The most requests at once on one connection. */
const REQUESTS_MAX = 32
/** The first byte of a TLS handshake (RFC 8446, section 5.1). */
const TLS_HANDSHAKE = 22

export interface ConnectionInit extends Pick<Exchange, 'recognize'> {
  readonly client: string
  readonly credentials: Credentials
}

export function serveConnection(
  socket: Socket,
  { client: address, credentials, recognize }: ConnectionInit,
  respond: (exchange: Exchange) => void,
): void {
  const idle = setTimeout(() => socket.destroy(), IDLE_MS_MAX).unref()
  socket.once('close', () => clearTimeout(idle))
  const keepOpen = (): void => void idle.refresh()
  // Each connection has a server of its own, because the client and the certificate differ.
  const secure = createSecureServer({
    ...credentials,
    minVersion: 'TLSv1.3',
    allowHTTP1: true,
    settings: { maxConcurrentStreams: REQUESTS_MAX },
  })
  let running = 0
  secure.on('request', (request, response) => {
    // HTTP/1.1 has no limit of its own for pipelined requests.
    if (++running > 2 * REQUESTS_MAX) return void socket.destroy()
    const ended = new AbortController()
    response.once('finish', keepOpen).once('close', () => {
      running--
      ended.abort(new Error('the client disconnected'))
    })
    respond({ request, response, address, signal: ended.signal, keepOpen, recognize })
  })
  socket.once('readable', () => {
    const head = socket.read() as Buffer | null
    if (head === null) return void socket.destroy()
    socket.unshift(head)
    const server: Server = head[0] === TLS_HANDSHAKE ? secure : createRedirector()
    server.emit('connection', socket)
  })
}

function createRedirector(): Server {
  return createServer(({ headers: { host = '' } }, response) => {
    const location = /^[\w.:[\]-]{1,255}$/.test(host) && { location: `https://${host}/` }
    response.writeHead(location ? 307 : 400, { ...location, connection: 'close' }).end()
  })
}
