import type { Socket } from 'node:net'
import { LeaseFrameError } from './errors.ts'
import {
  createFrameSplitter,
  decodeLeaseClientFrame,
  encodeLeaseServerFrame,
  withLength,
} from './wire.ts'
import type { LeaseClientFrame, LeaseServerFrame } from './wire.ts'

/** The maximum number of unanswered requests and watches per connection. */
export const REQUESTS_MAX = 4_608
/** The most unsent reply bytes. A client that does not read them is disconnected. */
export const UNSENT_BYTES_MAX: number = 2 ** 20

interface LeaseConnectionHandlers {
  /** Returns false to pause reading until {@link LeaseConnection.resume}. */
  readonly onFrame: (frame: LeaseClientFrame) => boolean
  /** Called once, with an error if the peer violated the protocol. */
  readonly onClose: (error?: LeaseFrameError) => void
}

/** The server's end of one client's socket. */
export class LeaseConnection {
  /** The server's key for each unanswered request, by the client's id. */
  readonly keys: Map<number, number> = new Map()
  /** The key of the latest attempt of each unanswered acquire, by lease and token. */
  readonly acquires: Map<string, number> = new Map()
  readonly #socket: Socket
  readonly #handlers: LeaseConnectionHandlers
  readonly #splitter = createFrameSplitter()
  #error: LeaseFrameError | undefined

  constructor(socket: Socket, handlers: LeaseConnectionHandlers) {
    this.#socket = socket
    this.#handlers = handlers
    socket.on('data', (chunk: Buffer) => this.#onData(chunk))
    socket.on('error', () => undefined) // 'close' follows
    socket.on('close', () => handlers.onClose(this.#error))
  }

  send(frame: LeaseServerFrame): void {
    if (this.#socket.destroyed) return
    this.#socket.write(withLength(encodeLeaseServerFrame(frame)))
    if (this.#socket.writableLength > UNSENT_BYTES_MAX) {
      this.#fail(new LeaseFrameError('the client does not read its replies'))
    }
  }

  resume(): void {
    this.#socket.resume()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #onData(chunk: Buffer): void {
    try {
      for (const body of [...this.#splitter.push(chunk)]) {
        if (this.#socket.destroyed) return
        const frame = decodeLeaseClientFrame(body)
        if (!('cancel' in frame)) this.#checkNew(frame.id)
        if (!this.#handlers.onFrame(frame)) this.#socket.pause()
      }
    } catch (error) {
      if (!(error instanceof LeaseFrameError)) throw error
      this.#fail(error)
    }
  }

  #checkNew(id: number): void {
    if (this.keys.has(id)) throw new LeaseFrameError(`id ${id} is in use`)
    if (this.keys.size >= REQUESTS_MAX) {
      throw new LeaseFrameError(`more than ${REQUESTS_MAX} requests at once`)
    }
  }

  #fail(error: LeaseFrameError): void {
    this.#error = error
    this.#socket.destroy()
  }
}
