import { randomBytes } from 'node:crypto'
import { createServer, type Server, type Socket } from 'node:net'
import type { BulkChannel, Logger } from '@mycelium/interface'
import { listenOnHosts, portOf } from '@mycelium/interface/net'
import type { LanesInit } from '../data-path.ts'
import { StorageClosedError } from '../errors.ts'
import {
  encodeInvitation,
  LANE_KEY_BYTES,
  LANE_OPEN_MS,
  TICKET_BYTES,
  ticketOf,
} from './invitation.ts'
import type { NativeThread } from './thread.ts'

/** The maximum number of connections that have shown no ticket yet. One more evicts the oldest. */
const UNAUTHENTICATED_MAX = 64
const LOOPBACK = /^(?:127\..*|::1|localhost)$/

/** The head start of wired addresses. An owner dials all at once, and the first admitted wins. */
const SPARE_DELAY_MS = 100

/** Accepts the lanes of remote owners. */
export class LaneListener {
  readonly #thread: NativeThread
  readonly #init: LanesInit
  readonly #logger: Logger | undefined
  readonly #servers: Server[] = []
  readonly #unauthenticated = new Set<Socket>()
  readonly #expected = new Map<string, (socket: Socket) => void>()
  #port: Promise<number> | undefined

  constructor(thread: NativeThread, init: LanesInit, logger: Logger | undefined) {
    this.#logger = logger
    this.#thread = thread
    this.#init = init
  }

  /** Serves one lane for as long as the channel lasts. It never rejects. */
  async serve(channel: BulkChannel, copy: string): Promise<void> {
    const thread = this.#thread
    const key = randomBytes(LANE_KEY_BYTES)
    const ticket = ticketOf(key)
    let lane = 0
    const onTold = (): void => {
      if (thread.loop.isClosed(lane)) channel.abort(new StorageClosedError())
    }
    this.#expected.set(ticket.toString('hex'), (socket) => {
      socket.write('!') // This is sent at once, because nothing is queued before it.
      try {
        lane = thread.adopt(
          socket,
          (name, fd) => thread.loop.addCopyLane(name, fd, key, copy),
          onTold,
        )
      } catch (error) {
        channel.abort(error as Error)
      }
    })
    try {
      const port = await (this.#port ??= this.#listen().catch((error: unknown) => {
        this.#logger?.log('warn', 'storage:lane', { node: channel.local, error: String(error) })
        this.#port = undefined
        throw error
      }))
      await channel.send(encodeInvitation({ key, port, hosts: this.#hosts() }))
      await channel.receive().next()
      channel.abort(new StorageClosedError())
    } catch (error) {
      channel.abort(error as Error)
    } finally {
      this.#expected.delete(ticket.toString('hex'))
      thread.remove(lane)
    }
  }

  /** Stops listening. Call it when no channel is served any more. */
  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#unauthenticated) socket.destroy()
  }

  /**
   * Returns the hosts to advertise. Loopback is a last resort: on another machine it leads
   * elsewhere.
   */
  #hosts(): readonly string[] {
    const all = this.#init.reachable?.() ?? this.#init.hosts
    const outside = all.filter((host) => !LOOPBACK.test(host))
    return outside.length > 0 ? outside : all
  }

  /** Listens on the hosts and returns the port. One is enough, because a machine may lack IPv6. */
  async #listen(): Promise<number> {
    const { hosts, port: wanted = 0, onFallback } = this.#init
    const servers = await listenOnHosts({
      hosts,
      ports: onFallback ? [wanted, 0] : [wanted],
      // If one `accept` fails, that owner retries.
      create: () =>
        createServer({ noDelay: true }, (one) => this.#admit(one)).on('error', () => {}),
    })
    const port = portOf(servers)
    if (port === undefined) throw new RangeError('lanes.hosts must not be empty')
    this.#servers.push(...servers)
    if (wanted !== 0 && port !== wanted) onFallback?.(port)
    return port
  }

  #admit(socket: Socket): void {
    const [oldest = socket] = this.#unauthenticated
    if (this.#unauthenticated.add(socket).size > UNAUTHENTICATED_MAX)
      this.#unauthenticated.delete(oldest.destroy())
    socket.on('error', () => {}) // A `close` event follows.
    socket.once('close', () => this.#unauthenticated.delete(socket))
    socket.setTimeout(LANE_OPEN_MS, () => socket.destroy())
    let ticket = ''
    const take = (): void => {
      if (socket.destroyed) return
      this.#expected.get(ticket)?.(socket)
      this.#expected.delete(ticket)
      socket.destroy()
    }
    socket.on('data', (bytes: Buffer) => {
      ticket += bytes.toString('hex')
      if (ticket.length < 2 * TICKET_BYTES) return
      socket.removeAllListeners('data')
      if (this.#init.isSpare?.(socket.localAddress ?? '')) setTimeout(take, SPARE_DELAY_MS).unref()
      else take()
    })
  }
}
