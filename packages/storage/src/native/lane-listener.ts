import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import type { BulkChannel, Logger } from '@mycelium/interface'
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

/** Connections that have shown no ticket yet: one more pushes the oldest out. */
const STRANGERS_MAX = 64
const LOOPBACK = /^(?:127\..*|::1|localhost)$/

/** Lets the lanes of owners in. */
export class LaneListener {
  readonly #thread: NativeThread
  readonly #init: LanesInit
  readonly #logger: Logger | undefined
  readonly #servers: Server[] = []
  readonly #strangers = new Set<Socket>()
  readonly #expected = new Map<string, (socket: Socket) => void>()
  #port: Promise<number> | undefined

  constructor(thread: NativeThread, init: LanesInit, logger: Logger | undefined) {
    this.#logger = logger
    this.#thread = thread
    this.#init = init
  }

  /** One lane, for as long as the channel lasts. Never rejects. */
  async serve(channel: BulkChannel, copy: string): Promise<void> {
    const thread = this.#thread
    const key = randomBytes(LANE_KEY_BYTES)
    const ticket = ticketOf(key)
    let lane = 0
    const onTold = (): void => {
      if (thread.loop.isClosed(lane)) channel.abort(new StorageClosedError())
    }
    this.#expected.set(ticket.toString('hex'), (socket) => {
      socket.write('!') // leaves at once: nothing is before it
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

  /** When no channel is served any more. */
  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#strangers) socket.destroy()
  }

  /** On another machine, a loopback address leads to somebody else. */
  #hosts(): readonly string[] {
    const all = this.#init.reachable?.() ?? this.#init.hosts
    const outside = all.filter((host) => !LOOPBACK.test(host))
    return outside.length > 0 ? outside : all
  }

  /** One address is enough: a machine may lack IPv6. */
  async #listen(): Promise<number> {
    let { port = 0 } = this.#init
    let failure: unknown = new RangeError('lanes.hosts must not be empty')
    for (const host of this.#init.hosts) {
      const server = createServer({ noDelay: true }, (socket) => this.#admit(socket))
      try {
        await once(server.listen({ host, port, ipv6Only: true }), 'listening')
        server.on('error', () => {}) // of one `accept`: that owner tries again
        this.#servers.push(server)
        port = (server.address() as AddressInfo).port
      } catch (error) {
        failure = error
      }
    }
    if (this.#servers.length === 0) throw failure
    return port
  }

  #admit(socket: Socket): void {
    const [oldest = socket] = this.#strangers
    if (this.#strangers.add(socket).size > STRANGERS_MAX) this.#strangers.delete(oldest.destroy())
    socket.on('error', () => {}) // `close` follows
    socket.once('close', () => this.#strangers.delete(socket))
    socket.setTimeout(LANE_OPEN_MS, () => socket.destroy())
    let ticket = ''
    socket.on('data', (bytes: Buffer) => {
      ticket += bytes.toString('hex')
      if (ticket.length < 2 * TICKET_BYTES) return
      this.#expected.get(ticket)?.(socket)
      this.#expected.delete(ticket)
      socket.destroy()
    })
  }
}
