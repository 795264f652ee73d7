/**
 * User-space TCP and UDP relays from ports of this machine to guests. Their connections end with
 * this process.
 */
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type Socket } from 'node:net'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import { cutOff, joinStreams } from '@mycelium/interface/streams'
import { endpointOf } from '../../core/plan.ts'
import type { Port } from '../../core/ports.ts'

/**
 * The most clients per port. Further TCP connections are refused, and the UDP client that has been
 * idle longest is evicted.
 */
const CLIENTS_MAX = 1_024
const RETRY_MS = 1_000
/** The TCP socket options. Keepalive frees the slot of a client that has vanished. */
export const STREAM = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: 60_000,
}
const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program has this port',
  EACCES: 'ports below 1024 need root',
}

export interface Target {
  readonly host: string
  readonly port: number
}

export interface Relay extends Pick<Port, 'protocol' | 'own'> {
  readonly vm: string
  readonly address: string
  /**
   * The guest's address. It is undefined if the guest is behind passt, which does not forward this
   * protocol, or if `dial` chooses the guest.
   */
  readonly to: Target | undefined
  /** Opens a TCP connection to the guest, or returns undefined if that is impossible now. */
  readonly dial?: (client: Socket) => Socket | undefined | Promise<Socket | undefined>
  /**
   * Allows UDP from this local port through the guest's firewall.
   * @returns a function that removes the rule
   */
  readonly admit?: (from: number) => (() => void) | undefined
}

interface Opened {
  readonly vm: string
  close(): void
  problem?: string
  retryAt: MonotonicMs
}

type Fail = (error: NodeJS.ErrnoException) => void

export class Relays implements Disposable {
  readonly #clock: Clock
  readonly #opened = new Map<string, Opened>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The first problem of each VM, as a message for users. */
  get problems(): ReadonlyMap<string, string> {
    const all = [...this.#opened.values()].toReversed()
    return new Map(all.flatMap(({ vm, problem }) => (problem ? [[vm, problem]] : [])))
  }

  /**
   * Replaces the set of relays, and retries those that failed. Resolves when `problems` is up to
   * date.
   */
  async set(relays: readonly Relay[]): Promise<void> {
    const wanted = new Map(relays.map((relay) => [JSON.stringify(relay), relay]))
    for (const [key, opened] of this.#opened) {
      if (wanted.has(key)) continue
      opened.close()
      this.#opened.delete(key)
    }
    for (const [key, relay] of wanted) {
      const before = this.#opened.get(key)
      if (before && this.#clock.now() < before.retryAt) continue
      before?.close()
      this.#opened.set(key, this.#open(relay))
    }
    // Node binds, and reports any failure, before the next turn of the event loop.
    await new Promise(setImmediate)
  }

  [Symbol.dispose](): void {
    for (const opened of this.#opened.values()) opened.close()
    this.#opened.clear()
  }

  #open(relay: Relay): Opened {
    const { vm, to, protocol, address } = relay
    const closed = `${endpointOf(address, relay)} is not open`
    const opened: Opened = { vm, close: () => {}, retryAt: Infinity }
    const fail: Fail = ({ code = '', syscall }) => {
      // Other errors concern only one client.
      if (syscall !== 'listen' && syscall !== 'bind') return
      opened.problem = `${closed}: ${REASONS[code] ?? code}`
      opened.retryAt = this.#clock.now() + RETRY_MS
    }
    if (protocol === 'tcp') opened.close = relayTcp(relay, fail)
    else if (to) opened.close = relayUdp(relay, to, fail)
    else opened.problem = `${closed}: UDP needs root`
    return opened
  }
}

/** @returns a function that closes the relay */
function relayTcp({ address, own, dial }: Relay, fail: Fail): () => void {
  const sockets = new Set<Socket>()
  const track = (socket: Socket): void => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket)).on('error', () => {})
  }
  const lead = async (client: Socket): Promise<void> => {
    track(client)
    const guest = await dial?.(client)
    if (guest === undefined || guest.destroyed || client.destroyed) {
      if (guest) cutOff(guest)
      return cutOff(client)
    }
    track(guest)
    joinStreams(client, guest)
  }
  const server = createServer(STREAM, (client) => void lead(client))
  server.maxConnections = CLIENTS_MAX
  server.on('error', fail).listen(own, address)
  return () => {
    server.close()
    for (const socket of sockets) cutOff(socket)
  }
}

/** @returns a function that closes the relay */
function relayUdp({ address, own, admit }: Relay, to: Target, fail: Fail): () => void {
  const senders = new Map<string, UdpSocket>()
  const lose = (): void => {} // UDP may lose datagrams
  const socketFor = (client: RemoteInfo): UdpSocket => {
    const socket = createSocket('udp4', (answer, from) => {
      const isGuest = from.address === to.host && from.port === to.port
      if (isGuest) server.send(answer, client.port, client.address, lose)
    })
    // The socket gets its port before its first datagram is sent.
    return socket.on('error', lose).once('listening', () => {
      const end = admit?.(socket.address().port)
      if (end) socket.once('close', end)
    })
  }
  const server = createSocket('udp4', (message, client) => {
    if (client.port === 0) return
    const key = `${client.address}:${client.port}`
    const socket = senders.get(key) ?? socketFor(client)
    senders.delete(key)
    const [oldest = key] = senders.set(key, socket).keys()
    if (senders.size > CLIENTS_MAX) {
      senders.get(oldest)?.close()
      senders.delete(oldest)
    }
    socket.send(message, to.port, to.host, lose)
  })
  server.on('error', fail).bind(own, address)
  return () => {
    for (const socket of [server, ...senders.values()]) socket.close()
  }
}
