import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { WebSocketServer } from 'ws'
import { numberedBytes } from './numbered-bytes.ts'

export const DOWNLOAD_BYTES: number = 64 * 2 ** 20
/** The download is paced at 16 MB/s, so that it outlasts the recovery from a fault. */
const CHUNK_BYTES = 65_536
const CHUNK_MS = 4

export interface WebServiceInit {
  /** The name with which it responds. */
  readonly name: string
  /** The port on 127.0.0.1. */
  readonly port: number
}

/**
 * Runs a test service until `signal` aborts. It serves its name at `/`, a long download at
 * `/download`, and a WebSocket echo. Rejects if it cannot listen on the port.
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
    socket.on('error', () => {}) // the client reports it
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
