import type { Socket } from 'node:net'

/** The most connections, and the most from one address. */
const CONNECTIONS_MAX = 256
const CONNECTIONS_OF_ADDRESS_MAX = 32
/** The idle time after which TCP checks that a client still exists. */
const KEEP_ALIVE_MS = 30_000

/** The open connections of a listener that strangers can reach. Disposal closes them. */
export class ConnectionSet implements Disposable {
  readonly #open = new Map<Socket, string | undefined>()
  readonly #ofAddressMax: number

  constructor(ofAddressMax: number = CONNECTIONS_OF_ADDRESS_MAX) {
    this.#ofAddressMax = ofAddressMax
  }

  /** Adds a connection. Beyond a limit, it closes the connection and returns false. */
  admit(socket: Socket, address = socket.remoteAddress): boolean {
    const others = [...this.#open.values()].filter((one) => one === address)
    if (this.#open.size >= CONNECTIONS_MAX || others.length >= this.#ofAddressMax) {
      socket.destroy()
      return false
    }
    socket.setKeepAlive(true, KEEP_ALIVE_MS).once('close', () => this.#open.delete(socket))
    this.#open.set(socket, address)
    return true
  }

  [Symbol.dispose](): void {
    for (const socket of this.#open.keys()) socket.destroy()
  }
}
