import type { Server, Socket } from 'node:net'

/** A message that gives a lease back is shorter. */
const BYTES_MAX = 8_192
/** Guards that speak at once: one for each VM that has just died. */
const GUARDS_MAX = 64
/** A guard sends its message with its greeting, and goes. */
const SILENCE_MS = 2_000

/**
 * Has a server take one short message with each connection.
 *
 * @returns the connections of now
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
