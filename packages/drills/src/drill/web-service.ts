import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { WebSocketServer } from 'ws'
import { numberedBytes } from './numbered-bytes.ts'

export const DOWNLOAD_BYTES: number = 64 * 2 ** 20
/** So much at a time, so often: 16 MB in a second, for longer than a fault takes to heal. */
const CHUNK_BYTES = 65_536
const CHUNK_MS = 4

export interface WebServiceInit {
  /** What it answers. */
  readonly name: string
  /** On 127.0.0.1. */
  readonly port: number
}

/**
 * A service for a drill, until `signal` aborts: its name at `/`, a long download at `/download`,
 * and WebSockets that say what they hear. Rejects when the port cannot be listened on.
 */
export async function serveWeb(
  { name, port }: WebServiceInit,
  { signal, isReady }: { readonly signal: AbortSignal; readonly isReady: () => void },
): Promise<void> {
  const server = createServer((asked, response) => {
    if (asked.url !== '/download') return void response.end(name)
    response.setHeader('Content-Length', DOWNLOAD_BYTES)
    const write = async (): Promise<void> => {
      for (let at = 0; at < DOWNLOAD_BYTES && !response.destroyed; at += CHUNK_BYTES) {
        response.write(numberedBytes(at, CHUNK_BYTES))
        await setTimeout(CHUNK_MS)
      }
      response.end()
    }
    void write()
  })
  const sockets = new WebSocketServer({ server })
  sockets.on('connection', (socket) => {
    socket.on('error', () => {}) // whoever is at its other end sees it
    socket.on('message', (data) => socket.send(data))
  })
  server.listen({ host: '127.0.0.1', port }, isReady)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
  sockets.close()
  server.closeAllConnections()
  server.close()
}
