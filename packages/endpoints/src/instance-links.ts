import type { BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { STREAMS_MAX } from './constants.ts'
import { EndpointClosedError } from './errors.ts'
import { MuxConnection } from './mux-connection.ts'
import type { MuxStream } from './mux-stream.ts'

export interface InstanceLinksDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** The channel to a node lost its last link, or has one again. */
  readonly onSuspended: (node: NodeId, isSuspended: boolean) => void
}

export interface InstanceLinksInit {
  readonly purpose: string
  /**
   * How long a channel may have no link before its streams are reset.
   * @default never
   */
  readonly suspendedMsMax?: number | undefined
}

interface Link {
  readonly opening: Promise<MuxConnection>
  /** Set once the channel is open. */
  connection: MuxConnection | undefined
  /** Set while a removed instance drains. Calling it cancels the drain timeout. */
  retirement: (() => void) | undefined
}

/** Keeps one channel to each instance, opened on demand. */
export class InstanceLinks {
  readonly #deps: InstanceLinksDeps
  readonly #init: InstanceLinksInit
  readonly #links = new Map<NodeId, Link>()
  readonly #stopping = new AbortController()

  constructor(deps: InstanceLinksDeps, init: InstanceLinksInit) {
    this.#deps = deps
    this.#init = init
  }

  /** Opens a stream to an instance. Rejects like the provider and `MuxConnection.open`. */
  async open(node: NodeId, options: { readonly signal: AbortSignal }): Promise<MuxStream> {
    const link = this.#links.get(node) ?? this.#create(node)
    const connection = await unlessAborted(link.opening, options.signal)
    const stream = await connection.open(options)
    stream.once('close', () => this.#endIfUnused(node, link))
    return stream
  }

  /**
   * Returns true if idle streams may be kept: the channel is up, not draining and at most half
   * full.
   */
  mayKeepStreams(node: NodeId): boolean {
    const link = this.#links.get(node)
    if (link?.connection === undefined || link.retirement !== undefined) return false
    const { channel, streamCount } = link.connection
    return channel.state === 'open' && streamCount <= STREAMS_MAX / 2
  }

  /** Drains a removed instance. Its streams may continue for `timeoutMs`. */
  retire(node: NodeId, timeoutMs: number): void {
    const link = this.#links.get(node)
    if (link === undefined || link.retirement !== undefined) return
    const { clock } = this.#deps
    link.retirement = clock.schedule(clock.now() + timeoutMs, () => this.#end(node, link))
    if (timeoutMs === 0) this.#end(node, link)
    else this.#endIfUnused(node, link)
  }

  /** Cancels the draining of an instance that is listed again. */
  revive(node: NodeId): void {
    const link = this.#links.get(node)
    link?.retirement?.()
    if (link !== undefined) link.retirement = undefined
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new EndpointClosedError('the endpoint'))
    const links = [...this.#links]
    for (const [node, link] of links) this.#end(node, link)
    await Promise.allSettled(
      links.map(async ([, { opening }]) => {
        await (
          await opening
        ).ended
      }),
    )
  }

  #create(node: NodeId): Link {
    const opening = this.#connect(node)
    const link: Link = { opening, connection: undefined, retirement: undefined }
    this.#links.set(node, link)
    const forget = (): void => {
      link.retirement?.()
      if (this.#links.get(node) === link) this.#links.delete(node)
    }
    opening.then(async (connection) => {
      // The link may have been ended while the channel was opening.
      if (this.#links.get(node) !== link) connection.abort(new Error('not wanted any more'))
      link.connection = connection
      await connection.ended
      forget()
    }, forget)
    return link
  }

  async #connect(node: NodeId): Promise<MuxConnection> {
    const { channels, onSuspended } = this.#deps
    const { signal } = this.#stopping
    const channel = await channels.open(node, this.#init.purpose, { signal })
    const connection = new MuxConnection(channel, { role: 'opener', streamsMax: STREAMS_MAX })
    let cancelReset = (): void => {}
    channel.addEventListener('suspended', () => {
      onSuspended(node, true)
      cancelReset = this.#resetLater(connection)
    })
    for (const event of ['resumed', 'closed'] as const) {
      channel.addEventListener(event, () => {
        cancelReset()
        onSuspended(node, false)
      })
    }
    return connection
  }

  /**
   * Schedules a reset of the streams. The channel stays, as it reconnects sooner than a new one.
   */
  #resetLater(connection: MuxConnection): () => void {
    const { clock } = this.#deps
    const { suspendedMsMax } = this.#init
    if (suspendedMsMax === undefined) return () => {}
    return clock.schedule(clock.now() + suspendedMsMax, () => {
      connection.resetStreams(new Error(`no link for ${suspendedMsMax} ms`))
    })
  }

  #endIfUnused(node: NodeId, link: Link): void {
    if (link.retirement !== undefined && (link.connection?.streamCount ?? 0) === 0) {
      this.#end(node, link)
    }
  }

  #end(node: NodeId, link: Link): void {
    link.retirement?.()
    if (this.#links.get(node) === link) this.#links.delete(node)
    link.connection?.abort(new Error('the instance is gone'))
  }
}
