import { once } from 'node:events'
import { chmod, mkdir, rm, stat } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { Server, Socket } from 'node:net'
import { join } from 'node:path'
import { lockFolder } from '@mycelium/disk'
import type { AbortOptions, Clock, Defaulted, Logger, Startable } from '@mycelium/interface'
import { ABORT_OPTIONS, checkFactory, givenOptions } from '@mycelium/interface/arguments'
import { createUptimeClock, withClock } from '@mycelium/interface/system'
import { DurableGate } from './core/durable-gate.ts'
import type { OutwardEffect } from './core/durable-gate.ts'
import { LeaseTable } from './core/lease-table.ts'
import type { LeaseEntry } from './core/lease-entry.ts'
import type { LeaseTableInput } from './core/lease-table.ts'
import { LeaseClosedError, LeaseFolderLockedError, LeaseLogWriteError } from './errors.ts'
import { LeaseConnection } from './lease-connection.ts'
import { LOG_BATCH_ENTRIES_MAX, LeaseLog } from './lease-log.ts'
import { socketPathOf } from './socket-path.ts'
import type { LeaseClientFrame } from './wire.ts'

/** The connection limit. The hosts, standbys and guards of one machine need a few dozen. */
export const CONNECTIONS_MAX = 256
/** The number of replies waiting for the disk at which the server stops reading connections. */
export const GATED_MAX = 4096

export interface LeaseServerDeps {
  /**
   * A clock that keeps running during suspend.
   * @default `createUptimeClock()`
   */
  readonly clock: Clock
  readonly logger?: Logger
}

export interface LeaseServerInit {
  /** The directory of the log, the lock and the socket. It is created with mode 0700 if missing. */
  readonly folder: string
  /** @default `lease.sock` in `folder`. Any other path must also be in a 0700 directory */
  readonly socketPath?: string
}

/**
 * Grants fencing leases over a unix socket. Each grant is durable before the client hears of it.
 */
export interface LeaseServer extends Startable {
  readonly socketPath: string
}

/**
 * Creates a lease server. `start` may reject with `ERR_LEASE_FOLDER_LOCKED` or
 * `ERR_LEASE_LOG_CORRUPT`.
 *
 * @throws {RangeError} the socket's path is too long for a unix socket
 */
export function createLeaseServer(
  deps: Defaulted<LeaseServerDeps>,
  init: LeaseServerInit,
): LeaseServer {
  checkFactory(
    'createLeaseServer',
    [deps, { clock: 'object?', logger: 'object?' }],
    [init, { folder: 'string', socketPath: 'string?' }],
  )
  return new UnixLeaseServer(withClock(deps, createUptimeClock), init)
}

/** The client request behind a key of the table. */
interface Requester {
  readonly connection: LeaseConnection
  /** The request id on that connection. */
  readonly id: number
  /** The token and lease name, if the request is an acquire. */
  readonly acquire?: string
  /** True once the table has replied. The reply may still be waiting for the disk. */
  isAnswered: boolean
}

class UnixLeaseServer implements LeaseServer {
  readonly socketPath: string
  readonly #clock: Clock
  readonly #logger: Logger | undefined
  readonly #folder: string
  readonly #connections = new Set<LeaseConnection>()
  readonly #requesters = new Map<number, Requester>()
  #nextKey = 0
  #table: LeaseTable | undefined
  #log: LeaseLog | undefined
  #server: Server | undefined
  #release: (() => Promise<void>) | undefined
  #cancelTimer: (() => void) | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  readonly #gate = new DurableGate()
  #writing: Promise<void> | undefined

  constructor(deps: LeaseServerDeps, init: LeaseServerInit) {
    this.#clock = deps.clock
    this.#logger = deps.logger
    this.#folder = init.folder
    this.socketPath = socketPathOf(init.socketPath ?? join(init.folder, 'lease.sock'))
  }

  async start(options?: AbortOptions): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopping !== undefined) throw new LeaseClosedError('lease server')
    await (this.#starting ??= this.#start())
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #start(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    if (((await stat(this.#folder)).mode & 0o077) !== 0) await chmod(this.#folder, 0o700)
    const release = await lockFolder(this.#folder, 'mycelium-lease')
    if (release === undefined) throw new LeaseFolderLockedError(this.#folder)
    this.#release = release
    try {
      const { log, recovery } = await LeaseLog.open(this.#folder)
      this.#log = log
      if (recovery.tornBytes > 0) this.#logger?.log('warn', 'lease:torn-tail', recovery)
      await rm(this.socketPath, { force: true }) // we hold the lock, so the socket is stale
      // Read the clock after recovery, however long it took: every lease counts as renewed now.
      this.#table = new LeaseTable(log.entries.values(), this.#clock.now())
      await this.#listen()
    } catch (error) {
      this.#server = undefined
      await this.#log?.close()
      await release()
      throw error
    }
  }

  async #listen(): Promise<void> {
    const server = createServer((socket) => this.#accept(socket))
    this.#server = server
    await once(server.listen(this.socketPath), 'listening')
    server.on('error', (error) => this.#logger?.log('error', 'lease:listen', { error }))
  }

  async #stop(): Promise<void> {
    await this.#starting?.catch(() => undefined)
    this.#cancelTimer?.()
    const server = this.#server
    if (server?.listening === true) {
      const closed = server[Symbol.asyncDispose]()
      for (const connection of this.#connections) connection.destroy()
      await closed
    }
    await this.#writing
    if (this.#server !== undefined) {
      await this.#log?.close()
      await this.#release?.()
    }
  }

  #accept(socket: Socket): void {
    if (this.#connections.size >= CONNECTIONS_MAX || this.#stopping !== undefined) {
      socket.destroy()
      return
    }
    const connection = new LeaseConnection(socket, {
      onFrame: (frame) => {
        if ('cancel' in frame) this.#cancel(connection, frame.cancel)
        else {
          this.#request(connection, frame)
        }
        return this.#gate.heldCount < GATED_MAX
      },
      onClose: (error) => {
        if (error !== undefined) this.#logger?.log('warn', 'lease:connection', { error })
        this.#connections.delete(connection)
        for (const id of [...connection.keys.keys()]) this.#cancel(connection, id)
      },
    })
    this.#connections.add(connection)
  }

  #request(
    connection: LeaseConnection,
    { id, request }: Exclude<LeaseClientFrame, { readonly cancel: number }>,
  ): void {
    const key = this.#nextKey++
    connection.keys.set(id, key)
    if (request.op !== 'acquire') {
      this.#requesters.set(key, { connection, id, isAnswered: false })
      return this.#step({ type: 'request', key, request })
    }
    const acquire = `${request.token.join()} ${request.name}`
    this.#requesters.set(key, { connection, id, acquire, isAnswered: false })
    const before = connection.acquires.get(acquire)
    connection.acquires.set(acquire, key)
    this.#step({ type: 'request', key, request })
    // A waiting acquire is retried under a new id, and only the latest attempt gets a reply.
    if (before !== undefined && this.#requesters.get(before)?.isAnswered === false)
      this.#forget(before)
  }

  #forget(key: number): void {
    const requester = this.#requesters.get(key)
    if (requester === undefined) return
    const { connection, id, acquire = '' } = requester
    this.#requesters.delete(key)
    connection.keys.delete(id)
    if (connection.acquires.get(acquire) === key) connection.acquires.delete(acquire)
  }

  #cancel(connection: LeaseConnection, id: number): void {
    const key = connection.keys.get(id)
    // The reply comes from the table as usual, once what it depends on is durable.
    if (key !== undefined) this.#step({ type: 'cancel', key })
  }

  #step(input: LeaseTableInput): void {
    if (this.#table === undefined || this.#stopping !== undefined) return
    const effects = this.#table.step(input, this.#clock.now())
    for (const effect of effects) {
      const requester = effect.type === 'reply' ? this.#requesters.get(effect.key) : undefined
      if (requester !== undefined) requester.isAnswered = true
    }
    this.#send(this.#gate.push(effects))
    this.#writing ??= this.#gate.hasUnwritten ? this.#write() : undefined
    this.#arm()
  }

  #arm(): void {
    this.#cancelTimer?.()
    const deadline = this.#table?.nextDeadline()
    this.#cancelTimer =
      deadline === undefined
        ? undefined
        : this.#clock.schedule(deadline, () => this.#step({ type: 'tick' }))
  }

  #send(effects: readonly OutwardEffect[]): void {
    for (const effect of effects) {
      const requester = this.#requesters.get(effect.key)
      if (requester === undefined) continue
      const { connection, id } = requester
      if (effect.type === 'view') {
        connection.send({ id, reply: { kind: 'view', view: effect.view } })
      } else {
        this.#forget(effect.key)
        connection.send({ id, reply: effect.reply })
      }
    }
  }

  /** Writes batches one at a time until none are left. */
  async #write(): Promise<void> {
    const log = this.#log
    while (this.#gate.hasUnwritten && log !== undefined) {
      const batch = this.#gate.takeBatch(LOG_BATCH_ENTRIES_MAX)
      try {
        await log.append(batch)
        this.#send(this.#gate.written(batch))
      } catch (error) {
        this.#onWriteFailure(log, batch, error)
      }
      if (log.isCompactionDue) {
        await log.compact().catch((error: unknown) => {
          this.#logger?.log('error', 'lease:compaction', { error })
        })
      }
    }
    this.#writing = undefined
    for (const connection of this.#connections) connection.resume()
  }

  /** Rolls the table back to the durable state. */
  #onWriteFailure(log: LeaseLog, batch: readonly LeaseEntry[], error: unknown): void {
    const doubt = !(error instanceof LeaseLogWriteError) || error.doubt
    this.#logger?.log('error', 'lease:write', { error, doubt })
    const { names, refusals } = this.#gate.failed(batch, doubt)
    const durable = names.flatMap((name) => log.entries.get(name) ?? [])
    this.#send(refusals)
    this.#step({ type: 'not-durable', names, durable, doubt })
  }
}
