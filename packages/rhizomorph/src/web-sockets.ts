import { addAbortListener } from 'node:events'
import { Duplex } from 'node:stream'
import { connectPatiently } from '@mycelium/interface/net'
import { WebSocket } from 'ws'

/** The HTTP path for WebSocket links, which a proxy must forward. */
export const WEB_SOCKET_PATH = '/mycelium/links'

/**
 * The maximum size of a WebSocket message: four TLS records. A message is buffered whole, even from
 * an unauthenticated peer, so a larger size costs memory and a smaller one more headers.
 */
export const WEB_SOCKET_MESSAGE_BYTES_MAX: number = 64 * 1024

/** A byte stream over a WebSocket. Message boundaries have no meaning. */
export class WebSocketStream extends Duplex {
  readonly #socket: WebSocket

  /** `socket` must be open. */
  constructor(socket: WebSocket) {
    super({ allowHalfOpen: false })
    this.#socket = socket
    socket.on('message', (data: Buffer) => {
      if (!this.push(data)) socket.pause()
    })
    socket.on('error', (error) => this.destroy(error))
    socket.on('close', () => this.push(null))
  }

  override _read(): void {
    this.#socket.resume()
  }

  override _write(chunk: Buffer, _: string, callback: (error?: Error | null) => void): void {
    const lastAt = chunk.byteLength - WEB_SOCKET_MESSAGE_BYTES_MAX
    let at = 0
    for (; at < lastAt; at += WEB_SOCKET_MESSAGE_BYTES_MAX) {
      this.#socket.send(chunk.subarray(at, at + WEB_SOCKET_MESSAGE_BYTES_MAX))
    }
    this.#socket.send(chunk.subarray(at), callback)
  }

  override _final(callback: () => void): void {
    if (this.#socket.readyState === WebSocket.CLOSED) return callback()
    this.#socket.once('close', () => callback())
    this.#socket.close()
  }

  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    this.#socket.terminate()
    callback(error)
  }
}

/**
 * Opens a WebSocket. Rejects with an error that gives the address and the cause, such as the HTTP
 * status, or with the reason of `signal`.
 */
export async function dialWebSocket(address: string, signal: AbortSignal): Promise<Duplex> {
  return await connectPatiently((options) => dialOnce(address, options, signal))
}

async function dialOnce(address: string, options: object, signal: AbortSignal): Promise<Duplex> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Duplex>()
  const socket = new WebSocket(`${address}${WEB_SOCKET_PATH}`, {
    ...options,
    perMessageDeflate: false, // encrypted data does not compress
    maxPayload: WEB_SOCKET_MESSAGE_BYTES_MAX,
    // The outer TLS is not trusted with anything, because the link has its own TLS inside.
    rejectUnauthorized: false,
  })
  socket.on('error', (cause) => reject(new Error(`${address}: ${cause.message}`, { cause })))
  socket.once('open', () => resolve(new WebSocketStream(socket)))
  using _ = addAbortListener(signal, () => {
    reject(signal.reason)
    socket.terminate()
  })
  return await promise
}
