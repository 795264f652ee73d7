import type { NodeId } from '@mycelium/interface'
import type { LinkSocket } from './link-socket.ts'
import { meetAt, type RelayDialDeps, type RendezvousPoint } from './rendezvous.ts'
import { createTlsServer, refuse } from './tls-sockets.ts'

/** The most connections to relays that are being made at the request of peers. */
const MEETINGS_MAX = 64

export interface RendezvousGuestDeps extends RelayDialDeps {
  readonly points: () => readonly RendezvousPoint[]
  /** Receives a socket whose peer has proven a key but is not yet authorized, and its name. */
  readonly onSocket: (socket: LinkSocket, name: string) => void
  readonly failed: (relay: NodeId, error: unknown) => void
  readonly signal: AbortSignal
}

/** The accepting end of a link through a relay. It connects only to relays that it has chosen. */
export class RendezvousGuest {
  readonly #deps: RendezvousGuestDeps
  readonly #connectMs: number
  #meetings = 0

  constructor(deps: RendezvousGuestDeps, connectMs: number) {
    this.#deps = deps
    this.#connectMs = connectMs
  }

  /** Starts to connect. Returns false if the relay is unknown, or too many attempts are running. */
  meet(relay: NodeId, id: Uint8Array): boolean {
    const point = this.#deps.points().find(({ node }) => node === relay)
    if (point === undefined || this.#meetings >= MEETINGS_MAX) return false
    this.#meetings++
    this.#accept(point, id)
      .catch((error: unknown) => this.#deps.failed(relay, error))
      .finally(() => this.#meetings--)
    return true
  }

  async #accept(point: RendezvousPoint, id: Uint8Array): Promise<void> {
    const { tls, onSocket } = this.#deps
    const signal = AbortSignal.any([this.#deps.signal, AbortSignal.timeout(this.#connectMs)])
    const outer = await meetAt(this.#deps, point, id, signal)
    outer.on('error', () => {}) // the link notices the end
    const server = createTlsServer(
      { ...tls, engine: 'node' }, // the addon needs a kernel socket
      { handshakeTimeout: this.#connectMs, maxConnections: 1 },
      (socket) => onSocket(socket, `through ${point.node}`),
    )
    server.on('tlsClientError', () => refuse(outer))
    server.emit('connection', outer)
  }
}
