/** Receives the one-message connections with which guards release leases. */
import type { Server, Socket } from 'node:net'

/** The size limit of a message. A lease release is shorter. */
const BYTES_MAX = 8_192
/** The most concurrent connections. There is one for each host process that has just died. */
const GUARDS_MAX = 64
/** The idle timeout. A guard sends its message as it connects, and then exits. */
const SILENCE_MS = 2_000

/**
 * Makes a server read one short message from each connection.
 *
 * @returns the live set of open connections
 */
export function takeMessages(
  server: Server,
  take: (message: Uint8Array) => void,
): ReadonlySet<Socket> {
  const sockets = new Set<Socket>()
  server.maxConnections = GUARDS_MAX
  server.on('connection', (socket) => {
    sockets.add(socket)
    const parts: Buffer[] = []
    let bytes = 0
    socket.setTimeout(SILENCE_MS, () => socket.destroy())
    socket.on('error', () => {}) // 'close' follows
    socket.on('data', (part: Buffer) => {
      bytes += part.length
      if (bytes > BYTES_MAX) socket.destroy()
      else parts.push(part)
    })
    socket.once('close', () => {
      sockets.delete(socket)
      if (bytes > 0 && bytes <= BYTES_MAX) take(Buffer.concat(parts))
    })
  })
  return sockets
}
