/**
 * Leads from a port of the loopback interface to a store across a bridge, because restic and the
 * backup worker are other processes. A random password keeps the machine's other users out.
 */
import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { joinStreams } from '@mycelium/endpoints'
import { messageOf } from '@mycelium/interface/errors'
import { CONNECTIONS_MAX, HEADER_BYTES_MAX } from './constants.ts'

const USER = 'backups'
/** How long a client may take to send its headers, and to read a refusal. */
const PATIENCE_MS = 10_000

export interface Tunnel extends AsyncDisposable {
  readonly restServer: string
  readonly login: { readonly user: string; readonly password: string }
}

/** @param connect - opens a stream to the store. The client is shown the message of its error. */
export async function openTunnel(
  connect: (signal: AbortSignal) => Promise<Duplex>,
): Promise<Tunnel> {
  const password = randomBytes(24).toString('hex')
  const expected = hash('sha256', btoa(`${USER}:${password}`), 'buffer')
  const sockets = new Set<Socket>()
  const lead = async (socket: Socket, signal: AbortSignal): Promise<void> => {
    const head = await peekHead(socket, AbortSignal.any([signal, AbortSignal.timeout(PATIENCE_MS)]))
    const [, given = ''] = /\r\nauthorization: *basic +(\S+)\r\n/i.exec(head) ?? []
    if (!timingSafeEqual(hash('sha256', given, 'buffer'), expected))
      return refuse(socket, 401, 'the login is wrong')
    const far = await connect(signal).catch((error) => refuse(socket, 503, messageOf(error)))
    if (far && signal.aborted) far.destroy()
    else if (far) joinStreams(socket, far)
  }
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    const closed = new AbortController()
    sockets.add(socket)
    socket.on('error', () => {}) // The client repeats its request.
    socket.on('close', () => {
      sockets.delete(socket)
      closed.abort()
    })
    lead(socket, closed.signal).catch(() => socket.destroy())
  })
  server.maxConnections = CONNECTIONS_MAX
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    restServer: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    login: { user: USER, password },
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}

/** Returns the line and the headers of the first request, and leaves them in the socket. */
async function peekHead(socket: Socket, signal: AbortSignal): Promise<string> {
  let bytes = Buffer.alloc(0)
  while (!bytes.includes('\r\n\r\n')) {
    if (bytes.length > HEADER_BYTES_MAX) throw new RangeError('the headers are too long')
    const chunk = socket.read() as Buffer | null
    if (chunk === null) await once(socket, 'readable', { signal })
    else bytes = Buffer.concat([bytes, chunk])
  }
  socket.unshift(bytes)
  return bytes.toString('latin1', 0, bytes.indexOf('\r\n\r\n') + 2)
}

function refuse(socket: Socket, status: number, message: string): undefined {
  const text = message.replaceAll(/[^ -~]/g, ' ').slice(0, 300)
  const headers = `connection: close\r\ncontent-length: ${text.length}`
  // Closing with an unread upload would reset the connection before the client has the response.
  socket.resume().end(`HTTP/1.1 ${status} ${text}\r\n${headers}\r\n\r\n${text}`)
  const timer = setTimeout(() => socket.destroy(), PATIENCE_MS)
  socket.once('close', () => clearTimeout(timer))
}
