import type { Socket } from 'node:net'
import { sourceOf } from '../core/addresses.ts'

/** The most connections, and the most from one source: an IPv4 address, or a /64 of IPv6. */
const CONNECTIONS_MAX = 256
const CONNECTIONS_OF_ADDRESS_MAX = 32
/** The most connections whose clients have not proved who they are. */
const STRANGERS_MAX = 128
/** The idle time after which TCP checks that a client still exists. */
const KEEP_ALIVE_MS = 30_000

interface Client {
  readonly address: string | undefined
  readonly source: string
}

/**
 * The open connections of a listener that strangers can reach. Disposal closes them. At a limit, a
 * new connection displaces the oldest stranger of another address, so strangers keep nobody out.
 */
export class ConnectionSet implements Disposable {
  readonly #open = new Map<Socket, Client>()
  /** The oldest comes first. */
  readonly #strangers = new Set<Socket>()
  readonly #ofAddressMax: number

  constructor(ofAddressMax: number = CONNECTIONS_OF_ADDRESS_MAX) {
    this.#ofAddressMax = ofAddressMax
  }

  /** Adds a connection. If there is no room, it closes the connection and returns false. */
  admit(socket: Socket, address = socket.remoteAddress): boolean {
    const client = { address, source: sourceOf(address ?? '') }
    if (!this.#makeRoom(client)) {
      socket.destroy()
      return false
    }
    socket.setKeepAlive(true, KEEP_ALIVE_MS).once('close', () => this.#forget(socket))
    this.#open.set(socket, client)
    return true
  }

  /** Like {@link admit}, for a connection that others may displace until it is recognized. */
  admitStranger(socket: Socket, address = socket.remoteAddress): boolean {
    if (!this.admit(socket, address)) return false
    const [oldest = socket] = this.#strangers.add(socket)
    if (this.#strangers.size > STRANGERS_MAX) this.#forget(oldest.destroy())
    return true
  }

  /** Notes that a client has proved who it is. It also takes the TLS layer of a socket. */
  recognize(socket: Socket): void {
    if (this.#open.has(socket)) return void this.#strangers.delete(socket)
    const ends = ['remoteAddress', 'remotePort', 'localAddress', 'localPort'] as const
    for (const stranger of this.#strangers)
      if (ends.every((end) => stranger[end] === socket[end])) this.#strangers.delete(stranger)
  }

  isStranger(socket: Socket): boolean {
    return this.#strangers.has(socket)
  }

  [Symbol.dispose](): void {
    for (const socket of this.#open.keys()) socket.destroy()
  }

  #makeRoom({ address, source }: Client): boolean {
    const all = [...this.#open]
    const ofSource = all.filter(([, other]) => other.source === source)
    const isSourceFull = ofSource.length >= this.#ofAddressMax
    if (!isSourceFull && all.length < CONNECTIONS_MAX) return true
    const [oldest] =
      (isSourceFull ? ofSource : all).find(
        ([socket, other]) => this.isStranger(socket) && other.address !== address,
      ) ?? []
    if (oldest) this.#forget(oldest.destroy())
    return oldest !== undefined
  }

  #forget(socket: Socket): void {
    this.#open.delete(socket)
    this.#strangers.delete(socket)
  }
}
