import type { Duplex } from 'node:stream'
import {
  type AbortOptions,
  type BulkChannel,
  type BulkChannelProvider,
  checkRange,
  type Clock,
  type Defaulted,
  type Logger,
  type NodeId,
  type Startable,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { openSocket } from '@mycelium/interface/net'
import { withClock } from '@mycelium/interface/system'
import { PURPOSE_PREFIX_DEFAULT, STREAMS_MAX } from './constants.ts'
import { checkService } from './check-arguments.ts'
import type { ResetCode } from './core/mux-types.ts'
import { EndpointClosedError } from './errors.ts'
import { joinStreams } from '@mycelium/interface/streams'
import { MuxConnection } from './mux-connection.ts'
import type { MuxStream } from './mux-stream.ts'
import { ReadBuffers } from './read-buffers.ts'

/** Where a service listens on this machine. */
export type ServiceTarget =
  | { readonly host: string; readonly port: number }
  | { readonly path: string }

export interface InstanceServerDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** Logs failing channels and services. */
  readonly logger?: Logger
}

export interface InstanceServerInit {
  /** The services by name. Only these and those of `targetOf` can be reached on this machine. */
  readonly services: Readonly<Record<string, ServiceTarget>>
  /** Looks up dynamic services. It is called for each stream whose name is not in `services`. */
  readonly targetOf?: (service: string) => ServiceTarget | undefined
  /** Opens a stream to a service that has no target, because it runs inside this program. */
  readonly streamTo?: (service: string) => Duplex | undefined
  /**
   * Decides which members may use which service.
   * @default all may use every service
   */
  readonly mayUse?: (node: NodeId, service: string) => boolean
  /**
   * On each `change` event, channels that `mayUse` now denies are ended.
   * @default they continue
   */
  readonly rights?: EventTarget
  /**
   * The prefix of each channel's purpose, before the service name.
   * @default 'endpoint/'
   */
  readonly purposePrefix?: string
  /**
   * The maximum number of channels from all members. More are aborted.
   * @default 256
   */
  readonly channelsMax?: number
  /**
   * The timeout for connecting to a service, in milliseconds.
   * @default 5_000
   */
  readonly connectMs?: number
}

/** The serving end of endpoints. It accepts channels between `start` and `stop`. */
export interface InstanceServer extends Startable {
  /** The number of open channels. */
  readonly channelCount: number
  /** The number of streams on all channels. */
  readonly streamCount: number
}

const INSTANCE_SERVER_INIT: Shape<InstanceServerInit> = {
  services: 'object',
  targetOf: 'function?',
  streamTo: 'function?',
  mayUse: 'function?',
  rights: 'object?',
  purposePrefix: 'string?',
  channelsMax: 'number?',
  connectMs: 'number?',
}

/**
 * Serves the instances of this node: connects each stream that an endpoint of a member opens to
 * the service that its channel names.
 *
 * @throws {TypeError} the name of a service is malformed
 * @throws {RangeError} a bound is out of its range
 */
export function serveInstances(
  deps: Defaulted<InstanceServerDeps>,
  init: InstanceServerInit,
): InstanceServer {
  checkFactory('serveInstances', [deps, { channels: 'object' }], [init, INSTANCE_SERVER_INIT])
  return new ChannelInstances(withClock(deps), init)
}

export const CHANNELS_MAX_DEFAULT = 256
const CONNECT_MS_DEFAULT = 5_000

class ChannelInstances implements InstanceServer {
  readonly #deps: InstanceServerDeps
  readonly #targetOf: (service: string) => ServiceTarget | undefined
  readonly #streamTo: InstanceServerInit['streamTo']
  readonly #mayUse: (node: NodeId, service: string) => boolean
  readonly #rights: EventTarget | undefined
  readonly #prefix: string
  readonly #channelsMax: number
  readonly #connectMs: number
  readonly #connections = new Set<MuxConnection>()
  readonly #buffers = new ReadBuffers()
  readonly #stopping = new AbortController()
  #accepting: Promise<void> | undefined

  constructor(deps: InstanceServerDeps, init: InstanceServerInit) {
    this.#deps = deps
    const targets = new Map(Object.entries(init.services))
    for (const name of targets.keys()) checkService(name)
    this.#targetOf = (service) => targets.get(service) ?? init.targetOf?.(service)
    this.#streamTo = init.streamTo
    this.#mayUse = init.mayUse ?? ((): boolean => true)
    this.#rights = init.rights
    this.#prefix = init.purposePrefix ?? PURPOSE_PREFIX_DEFAULT
    this.#channelsMax = init.channelsMax ?? CHANNELS_MAX_DEFAULT
    this.#connectMs = init.connectMs ?? CONNECT_MS_DEFAULT
    checkRange('channelsMax', this.#channelsMax, [1, 2 ** 16])
    checkRange('connectMs', this.#connectMs, [1, 2 ** 31 - 1])
  }

  get channelCount(): number {
    return this.#connections.size
  }

  get streamCount(): number {
    return [...this.#connections].reduce((sum, { streamCount }) => sum + streamCount, 0)
  }

  async start(options?: AbortOptions): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopping.signal.aborted) throw new EndpointClosedError('the serving end')
    // Call `accept` synchronously, so that the server is listening when `start` returns.
    const accepted = this.#deps.channels.accept(this.#prefix, { signal: this.#stopping.signal })
    this.#accepting ??= this.#acceptAll(accepted)
    this.#rights?.addEventListener('change', () => this.#endRefused(), this.#stopping)
  }

  async stop(): Promise<void> {
    const reason = new EndpointClosedError('the serving end')
    this.#stopping.abort(reason)
    const ended = [...this.#connections].map((connection) => {
      connection.abort(reason)
      return connection.ended
    })
    await Promise.all([this.#accepting, ...ended])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #acceptAll(accepted: AsyncIterable<BulkChannel>): Promise<void> {
    try {
      for await (const channel of accepted) this.#take(channel)
    } catch (error) {
      if (!this.#stopping.signal.aborted) this.#log('endpoint-accept-failed', { error })
    }
  }

  #endRefused(): void {
    for (const connection of this.#connections) {
      const { remote, purpose } = connection.channel
      if (this.#mayUse(remote, purpose.slice(this.#prefix.length))) continue
      connection.abort(new Error('this member may no longer use the service'))
    }
  }

  #take(channel: BulkChannel): void {
    if (this.#connections.size >= this.#channelsMax) {
      this.#log('endpoint-channels-full', { node: channel.remote })
      channel.abort(new Error('too many channels'))
      return
    }
    const service = channel.purpose.slice(this.#prefix.length)
    const connection: MuxConnection = new MuxConnection(channel, {
      role: 'acceptor',
      streamsMax: 2 * STREAMS_MAX,
      onStream: (stream) => this.#serve(connection, stream, service),
      onReleased: (part) => this.#buffers.release(part),
    })
    this.#connections.add(connection)
    void connection.ended.then(() => this.#connections.delete(connection))
  }

  #serve(connection: MuxConnection, stream: MuxStream, service: string): void {
    const refuse = (code: ResetCode): void => {
      stream.resetCode = code
      stream.destroy()
    }
    const target = this.#targetOf(service)
    const mayUse = (): boolean => this.#mayUse(connection.channel.remote, service)
    if (target === undefined) {
      const inner = this.#streamTo && mayUse() && this.#streamTo(service)
      if (!inner) return refuse('unknown-service')
      joinStreams(inner, stream)
      return connection.accept(stream)
    }
    if (!mayUse()) return refuse('not-allowed')
    const onread = this.#buffers.into(stream)
    const { clock } = this.#deps
    const given = new AbortController()
    const giveUp = (): void =>
      given.abort(new Error(`not connected within ${this.#connectMs} ms, or not wanted any more`))
    const cancel = clock.schedule(clock.now() + this.#connectMs, giveUp)
    stream.once('close', giveUp)
    openSocket({ ...target, allowHalfOpen: true, noDelay: true, onread }, given).then(
      (socket) => {
        cancel()
        stream.removeListener('close', giveUp)
        joinStreams(socket, stream)
        connection.accept(stream)
      },
      (error: unknown) => {
        cancel()
        if (stream.destroyed) return // the opener has gone
        this.#log('endpoint-service-unreachable', { service, error })
        refuse('unreachable')
      },
    )
  }

  #log(event: string, fields: object): void {
    this.#deps.logger?.log('warn', event, fields)
  }
}
