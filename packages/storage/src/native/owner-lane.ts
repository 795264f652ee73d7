import { isIPv6, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import { type ConnectionFailures, dialableHosts, openSocket } from '@mycelium/interface/net'
import { StorageClosedError } from '../errors.ts'
import { decodeInvitation, type Invitation, LANE_OPEN_MS, LANE_PURPOSE } from './invitation.ts'
import type { NativeThread } from './thread.ts'

export interface OwnerLaneDeps {
  readonly thread: NativeThread
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly logger?: Logger
  readonly laneFailures?: ConnectionFailures
}

interface OwnerLaneInit {
  readonly node: NodeId
  readonly copy: string
  /** How long to wait for a reply. */
  readonly patienceMs: number
}

/** The backoff after a failed attempt or a stall. It doubles each time. */
const PAUSE_MS = { first: 500, max: 60_000 }
/**
 * A stall this long after a backoff counts as the first again, because any disk is slow at times.
 */
const PROBATION_MS = 10_000

/** The lane from one attachment to one node. It reconnects on demand. */
export class OwnerLane {
  readonly #deps: OwnerLaneDeps
  readonly #init: OwnerLaneInit
  #attempt: AbortController | undefined
  #name: number | undefined
  #failures = 0
  #stalls = 0
  #owingSince: number | undefined
  #notBefore = -Infinity

  constructor(deps: OwnerLaneDeps, init: OwnerLaneInit) {
    this.#deps = deps
    this.#init = init
  }

  /**
   * Connects if needed.
   * @returns the lane's id in the thread, or undefined until it is open and idle
   */
  want(): number | undefined {
    const { clock, thread } = this.#deps
    if (this.#attempt === undefined && clock.now() >= this.#notBefore) {
      const attempt = (this.#attempt = new AbortController())
      this.#run(attempt).catch((error: unknown) => this.#lose(attempt, error))
    }
    if (this.#name === undefined || thread.loop.isIdle(this.#name)) {
      this.#owingSince = undefined
      return this.#name
    }
    // Replies from an ended delegation are outstanding. Each new one would queue its log behind
    // them.
    this.#owingSince ??= clock.now()
    this.dropIfStalled(clock.now() - this.#owingSince)
    return undefined
  }

  /**
   * Closes a stalled lane and backs off, because a route that carries handshakes but no blocks
   * would stall every delegation.
   */
  dropIfStalled(waitedMs: number): void {
    const { clock, logger } = this.#deps
    const { node, patienceMs } = this.#init
    if (waitedMs < patienceMs) return
    if (clock.now() - waitedMs >= this.#notBefore + PROBATION_MS) this.#stalls = 0
    const pauseMs = this.#pause(this.#stalls++)
    logger?.log('warn', 'storage:lane', { node, error: 'no answer in time', pauseMs })
    this.close()
  }

  close(): void {
    const attempt = this.#attempt
    this.#attempt = this.#name = undefined
    attempt?.abort(new StorageClosedError())
  }

  #pause(doublings: number): number {
    const pauseMs = Math.min(PAUSE_MS.max, PAUSE_MS.first * 2 ** doublings)
    this.#notBefore = this.#deps.clock.now() + pauseMs
    return pauseMs
  }

  #lose(attempt: AbortController, error: unknown): void {
    if (attempt !== this.#attempt) return
    const { logger } = this.#deps
    if (this.#name === undefined) {
      if (this.#failures === 0)
        logger?.log('warn', 'storage:lane', { node: this.#init.node, error: String(error) })
      this.#pause(this.#failures++)
    }
    this.close()
  }

  async #run(attempt: AbortController): Promise<void> {
    const { thread, channels, clock } = this.#deps
    const { signal } = attempt
    const lose = (why: unknown): void => this.#lose(attempt, why)
    const atEnd = (undo: () => void): void => {
      if (signal.aborted) undo()
      signal.throwIfAborted()
      signal.addEventListener('abort', undo)
    }
    const cancel = clock.schedule(clock.now() + LANE_OPEN_MS, () => lose('no connection in time'))
    atEnd(cancel)
    const channel = await channels.open(this.#init.node, LANE_PURPOSE + this.#init.copy, { signal })
    atEnd(() => channel.abort(new StorageClosedError()))
    const messages = channel.receive()
    const first = await messages.next().catch((cause: unknown) => {
      throw new Error('it offers no lane: its data path is TypeScript, or does not listen', {
        cause,
      })
    })
    const invitation = decodeInvitation(first.value?.bytes ?? new Uint8Array())
    messages.next().then(() => lose('its channel has ended'), lose)
    const { hosts, port, key } = invitation
    const dialing = new AbortController()
    const hangUp = (): void => dialing.abort()
    atEnd(hangUp)
    const sockets = this.#dial(dialableHosts(hosts), port, dialing.signal)
    const name = thread.adopt(
      await firstAdmitted(sockets, invitation),
      (own, fd) => thread.loop.addOwnerLane(own, fd, key),
      () => {
        if (thread.loop.isClosed(name)) return lose('its connection has ended')
        cancel()
        this.#name = name
        this.#failures = 0
      },
    )
    hangUp()
    atEnd(() => thread.remove(name))
  }

  /** Connects to all hosts until `signal` aborts, and records a failure if none has accepted. */
  #dial(hosts: readonly string[], port: number, signal: AbortSignal): Promise<Socket>[] {
    const [{ laneFailures }, { node }] = [this.#deps, this.#init]
    const addresses = hosts.map((host) => `${isIPv6(host) ? `[${host}]` : host}:${port}`)
    const failed = (): void => laneFailures?.failed({ node, port, addresses })
    signal.addEventListener('abort', failed)
    return hosts.map(async (host) => {
      const socket = await openSocket({ host, port, noDelay: true }, { signal })
      return addAbortSignal(signal, socket).once('data', () => {
        signal.removeEventListener('abort', failed)
        laneFailures?.clear(node)
      })
    })
  }
}

function firstAdmitted(
  sockets: readonly Promise<Socket>[],
  { ticket }: Invitation,
): Promise<Socket> {
  const knock = (socket: Socket): Promise<Socket> =>
    new Promise((resolve, reject) => {
      socket.on('error', reject)
      socket.once('close', () => reject(new Error('the ticket was refused')))
      socket.once('data', () => resolve(socket))
      socket.write(ticket)
    })
  return Promise.any(sockets.map((one) => one.then(knock))).catch((cause: unknown) => {
    throw new Error((cause as AggregateError).errors.join('; '), { cause })
  })
}
