import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { cutOff, joinStreams } from '@mycelium/endpoints'
import type { AbortOptions } from '@mycelium/interface'
import { listenOnOne, type PortRange, portsToTry } from '@mycelium/interface/net'
import { STREAMS_MAX } from '../constants.ts'

export interface ForwarderInit {
  /** Undefined means all addresses. */
  readonly host: string | undefined
  readonly port: number
  /** The ports that are preferred to any free one, if `port` is 0. */
  readonly portRange?: PortRange | undefined
  /** Returns whether this client may connect. */
  readonly admit?: (socket: Socket, client: string) => boolean
  readonly open: (client: string, options: AbortOptions) => Promise<Duplex>
}

/** A TCP listener that joins each connection to a stream, and resets it if there is none. */
export class Forwarder implements Disposable {
  readonly #init: ForwarderInit
  readonly #server: Server
  readonly #clients = new Map<Socket, string>()

  constructor(init: ForwarderInit) {
    this.#init = init
    const options = { noDelay: true, allowHalfOpen: true, pauseOnConnect: true, keepAlive: true }
    this.#server = createServer(options, (socket) =>
      this.accept(socket, socket.remoteAddress ?? ''),
    )
    this.#server.maxConnections = STREAMS_MAX
    this.#server.on('error', () => {}) // a failed accept(2) loses only that connection
  }

  /** The port at which it listens now. */
  get port(): number | undefined {
    return (this.#server.address() as AddressInfo | null)?.port
  }

  /** Starts to listen, unless it does. Rejects with the system's error. */
  async listen(): Promise<void> {
    const { host, port, portRange } = this.#init
    if (this.#server.listening) return
    await listenOnOne(this.#server, port === 0 ? portsToTry(portRange) : [port], host)
  }

  /** Forwards a connection, which may also have come to another listener. */
  accept(socket: Socket, client: string): void {
    socket.on('error', () => {}) // `close` follows
    if (this.#init.admit?.(socket, client) === false) return cutOff(socket)
    const closed = new AbortController()
    this.#clients.set(socket, client)
    socket.once('close', () => {
      this.#clients.delete(socket)
      closed.abort()
    })
    this.#init.open(client, closed).then(
      (stream) => joinStreams(socket, stream),
      () => cutOff(socket),
    )
  }

  /** Resets the connections of all clients but these. */
  retain(clients: readonly string[]): void {
    for (const [socket, client] of this.#clients) if (!clients.includes(client)) cutOff(socket)
  }

  /** Stops listening, and leaves the connections open. Returns whether there are any. */
  stopListening(): boolean {
    this.#server.close()
    return this.#clients.size > 0
  }

  [Symbol.dispose](): void {
    this.stopListening()
    this.retain([])
  }
}
