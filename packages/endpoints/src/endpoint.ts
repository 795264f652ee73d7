import { createServer, type Server, type Socket } from 'node:net'
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  Defaulted,
  Logger,
  NodeId,
  Startable,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import { type Instance, InstanceTable, type InstanceView } from './core/instance-table.ts'
import {
  checkInstances,
  type EndpointAddress,
  type EndpointConfig,
  type EndpointInit,
  resolveEndpointConfig,
} from './endpoint-config.ts'
import { SUSPENDED_MS_MAX } from './constants.ts'
import { EndpointClosedError } from './errors.ts'
import { createHttpServer } from './http-server.ts'
import { InstanceLinks } from './instance-links.ts'
import { cutOff, joinStreams } from '@mycelium/interface/streams'
import { listenOn, removeSocket } from './listener.ts'
import { newTries, StreamDialer } from './stream-dialer.ts'

export interface EndpointDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** Logs failing instances. */
  readonly logger?: Logger
}

/** The current state of an endpoint. */
export interface EndpointStats {
  /** The number of client connections. */
  readonly connectionCount: number
  /** Clients that wait for an instance. */
  readonly waitingCount: number
  readonly instances: readonly InstanceView[]
}

/** A local address for a service with instances anywhere. Listens between `start` and `stop`. */
export interface Endpoint extends Startable {
  /** The listen address with the actual port. It is undefined before `start` and after `stop`. */
  readonly address: EndpointAddress | undefined
  /** Rejects `ERR_ENDPOINTS_LISTEN`, or `ERR_ENDPOINTS_CLOSED` after `stop`. */
  start(options?: AbortOptions): Promise<void>
  /**
   * Replaces the instances. The policy decides what happens to the streams of a removed instance.
   * An unhealthy one keeps its streams but gets no new ones.
   *
   * @throws {TypeError} a node is listed twice
   * @throws {RangeError} there are more than 1,024 instances, or a number is out of range
   */
  setInstances(instances: readonly Instance[]): void
  stats(): EndpointStats
}

const ENDPOINT_INIT: Shape<EndpointInit> = {
  service: 'string',
  listen: 'object',
  protocol: 'string?',
  instances: 'array?',
  strategy: 'string?',
  policy: 'object?',
  purposePrefix: 'string?',
  connectMs: 'number?',
  connectionsMax: 'number?',
  waitingMax: 'number?',
  bodyBytesMax: 'number?',
}

/**
 * Creates an endpoint. Clients that connect to its address reach a healthy instance of the service
 * over a channel, which survives the loss of its links.
 *
 * @throws {TypeError} a name or a choice in `init` is malformed
 * @throws {RangeError} a limit in `init` is out of range
 */
export function createEndpoint(deps: Defaulted<EndpointDeps>, init: EndpointInit): Endpoint {
  checkFactory('createEndpoint', [deps, { channels: 'object' }], [init, ENDPOINT_INIT])
  return new VirtualEndpoint(withClock(deps), init)
}

class VirtualEndpoint implements Endpoint {
  readonly #config: EndpointConfig
  readonly #table: InstanceTable
  readonly #links: InstanceLinks
  readonly #dialer: StreamDialer
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #address: EndpointAddress | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  constructor(deps: EndpointDeps, init: EndpointInit) {
    const { channels, clock, logger } = deps
    this.#config = resolveEndpointConfig(init)
    const { purposePrefix, service, strategy, protocol, policy, connectionsMax } = this.#config
    const table = new InstanceTable(strategy)
    this.#table = table
    this.#links = new InstanceLinks(
      { channels, clock, onSuspended: (node, isSuspended) => this.#suspended(node, isSuspended) },
      {
        purpose: `${purposePrefix}${service}`,
        ...(policy.type === 'immediate' && { suspendedMsMax: SUSPENDED_MS_MAX }),
      },
    )
    this.#dialer = new StreamDialer({ clock, logger, table, links: this.#links }, this.#config)
    this.#server =
      protocol === 'http'
        ? createHttpServer({ dialer: this.#dialer, table }, this.#config)
        : createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (socket) => {
            void this.#carry(socket)
          })
    this.#server.maxConnections = connectionsMax
    this.#server.on('error', (error) => {
      logger?.log('warn', 'endpoint-accept-failed', { service, error }) // such as EMFILE
    })
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket)
      socket.once('close', () => this.#sockets.delete(socket))
    })
    this.setInstances(init.instances ?? [])
  }

  get address(): EndpointAddress | undefined {
    return this.#address
  }

  async start(options?: AbortOptions): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopping !== undefined) throw new EndpointClosedError('the endpoint')
    this.#starting ??= this.#start()
    await this.#starting
  }

  async #start(): Promise<void> {
    this.#address = await listenOn(this.#server, this.#config.listen)
  }

  async stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    await this.#stopping
  }

  async #stop(): Promise<void> {
    await Promise.allSettled([this.#starting])
    const closed = this.#server[Symbol.asyncDispose]()
    for (const socket of this.#sockets) cutOff(socket)
    if (this.#address !== undefined) await removeSocket(this.#address)
    this.#address = undefined
    await Promise.all([closed, this.#links.stop()])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  setInstances(instances: readonly Instance[]): void {
    checkInstances(instances)
    const { policy } = this.#config
    const gone = this.#table.set(instances)
    for (const node of gone) {
      this.#links.retire(node, policy.type === 'immediate' ? 0 : policy.timeoutMs)
    }
    for (const { node } of instances) this.#links.revive(node)
    this.#dialer.wake()
  }

  stats(): EndpointStats {
    return {
      connectionCount: this.#sockets.size,
      waitingCount: this.#dialer.waitingCount,
      instances: this.#table.views(),
    }
  }

  /** The channel to an instance lost its last link, or has one again. */
  #suspended(node: NodeId, isSuspended: boolean): void {
    this.#table.setSuspended(node, isSuspended)
    if (isSuspended) this.#dialer.suspended(node)
  }

  /** Forwards a TCP connection. Nothing is read from it until an instance accepts the stream. */
  async #carry(socket: Socket): Promise<void> {
    const gone = new AbortController()
    socket.on('error', () => {}) // `close` follows
    socket.once('close', () => gone.abort(new Error('the client disconnected')))
    try {
      const { node, stream } = await this.#dialer.dial(newTries(), gone.signal)
      this.#table.succeeded(node)
      joinStreams(socket, stream)
    } catch {
      cutOff(socket) // TCP cannot carry the reason; it is in the log
    }
  }
}
