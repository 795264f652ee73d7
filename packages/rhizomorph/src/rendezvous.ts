/**
 * Links between two ends that accept no connection from each other (ADR 152). Both connect to a
 * relay, which joins the two connections with the same random id. The link's own TLS runs inside.
 */
import type { Duplex } from 'node:stream'
import type { Clock, NodeId } from '@mycelium/interface'
import { joinStreams } from '@mycelium/interface/streams'
import { SESSION_ID_BYTES } from './core/session-constants.ts'
import { LinkProofError, PeerKeyError } from './errors.ts'
import { identifyPeer, type NodeKeys } from './link-peer.ts'
import { encodeLinkProof, readExactly } from './link-proof.ts'
import { RELAY_READY } from './link-relays.ts'
import type { LinkSocket } from './link-socket.ts'
import { dialTls, refuse, type TlsInit } from './tls-sockets.ts'

/** The most connections at one relay, waiting or joined. Each guest of a remote site needs some. */
const CONNECTIONS_MAX = 2_048
/** How long a connection waits for the other. It is longer than any attempt to open a link. */
const WAIT_MS = 10_000
/**
 * How long joined connections may both be silent. Links send keep-alives, so their machines have
 * then lost power or their router has forgotten them.
 */
const SILENCE_MS = 300_000

/** A relay, with the address at which this machine reaches it. */
export interface RendezvousPoint {
  readonly node: NodeId
  readonly host: string
  readonly port: number
}

export interface RelayDialDeps {
  readonly clock: Clock
  readonly trust: NodeKeys
  readonly tls: TlsInit
}

/** Connects to a relay, checks its key, and sends the first message. */
export async function dialRelay(
  deps: RelayDialDeps,
  { node, host, port }: RendezvousPoint,
  request: { readonly purpose: 'meet' | 'serve'; readonly id?: Uint8Array },
  signal: AbortSignal,
): Promise<LinkSocket> {
  const check = (socket: LinkSocket): void => {
    const peer = identifyPeer(socket, deps)
    if (peer?.node !== node || peer.delegation !== undefined) throw new PeerKeyError(node)
  }
  const socket = await dialTls({ host, port }, deps.tls, check, signal)
  const { purpose, id = new Uint8Array(SESSION_ID_BYTES) } = request
  socket.write(encodeLinkProof({ purpose, id, mac: new Uint8Array() }))
  return socket
}

/** Resolves to a stream that leads to the other end, once that has connected too. */
export async function meetAt(
  deps: RelayDialDeps,
  point: RendezvousPoint,
  id: Uint8Array,
  signal: AbortSignal,
): Promise<Duplex> {
  const socket = await dialRelay(deps, point, { purpose: 'meet', id }, signal)
  try {
    const [status] = await readExactly(socket, RELAY_READY.byteLength, signal)
    if (status === RELAY_READY[0]) return socket
    throw new LinkProofError(`${point.node} did not relay the connection`)
  } catch (error) {
    refuse(socket)
    throw error
  }
}

/** A relay's side. It sees only the amount of traffic. */
export class Rendezvous {
  readonly #clock: Clock
  readonly #nodes = new Map<Duplex, NodeId>()
  readonly #waiting = new Map<string, { readonly socket: Duplex; cancel(): void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Takes ownership of a connection of a node that may use this relay. */
  add(socket: Duplex, from: NodeId, id: Uint8Array): void {
    if (this.#nodes.size >= CONNECTIONS_MAX || socket.destroyed) return refuse(socket)
    const key = Buffer.from(id).toString('hex')
    this.#nodes.set(socket, from)
    socket.on('error', () => {}) // `close` follows
    socket.once('close', () => {
      this.#nodes.delete(socket)
      if (this.#waiting.get(key)?.socket === socket) this.#stopWaiting(key)
    })
    const other = this.#stopWaiting(key)
    if (other === undefined) {
      const cancel = this.#clock.schedule(this.#clock.now() + WAIT_MS, () => refuse(socket))
      this.#waiting.set(key, { socket, cancel })
      return
    }
    for (const end of [socket, other]) end.write(RELAY_READY)
    joinStreams(socket, other)
    this.#closeWhenSilent([socket, other])
  }

  /** Closes the connections of the nodes for which `isDropped` returns true. */
  drop(isDropped: (node: NodeId) => boolean): void {
    for (const [socket, node] of this.#nodes) if (isDropped(node)) refuse(socket)
  }

  #closeWhenSilent(ends: readonly Duplex[]): void {
    let hasHeard = true
    let cancel = (): void => {}
    const check = (): void => {
      if (!hasHeard) return ends.forEach(refuse)
      hasHeard = false
      cancel = this.#clock.schedule(this.#clock.now() + SILENCE_MS, check)
    }
    for (const end of ends) end.on('data', () => (hasHeard = true)).once('close', () => cancel())
    check()
  }

  #stopWaiting(key: string): Duplex | undefined {
    const waiting = this.#waiting.get(key)
    this.#waiting.delete(key)
    waiting?.cancel()
    return waiting?.socket
  }
}
