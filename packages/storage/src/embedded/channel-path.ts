import { crc32 } from 'node:zlib'
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { REQUESTS_MAX, SESSIONS_MAX } from '../constants.ts'
import { isFault } from '../core/messages.ts'
import type { LocalReplica } from '../core/placement/repair-plan.ts'
import {
  type DataPath,
  isCopyName,
  type LanesInit,
  type Line,
  type LineListener,
} from '../data-path.ts'
import { StorageClosedError, StorageFormatError } from '../errors.ts'
import { ReplicaHost, type ReplicaHostDeps, type ReplicaHostInit } from '../replica/replica-host.ts'
import { LANE_PURPOSE } from '../native/invitation.ts'
import { LaneListener } from '../native/lane-listener.ts'
import { decodeReply, decodeRequest, encodeFrame, FRAME_BYTES_MAX } from '../wire.ts'

export interface ChannelPathDeps extends ReplicaHostDeps {
  readonly channels: BulkChannelProvider
}

const PURPOSE = 'storage/'
/** Frames are never modified after sending, so the channel need not copy them. */
const IN_PLACE = { onReleased: (): void => {} }

/**
 * The TypeScript data path: one channel for each remote replica, direct calls for the local one.
 */
export class ChannelPath implements DataPath {
  readonly #deps: ChannelPathDeps
  readonly #self: NodeId
  readonly #copies: ReplicaHost
  readonly #laneListener: LaneListener | undefined
  readonly #stop = new AbortController()
  readonly #served = new Map<BulkChannel, Promise<void>>()
  readonly #accepting: Promise<void>

  constructor(
    deps: ChannelPathDeps,
    init: ReplicaHostInit & { readonly self: NodeId; readonly lanes?: LanesInit },
  ) {
    this.#deps = deps
    this.#self = init.self
    this.#copies = new ReplicaHost(deps, init)
    this.#laneListener =
      deps.thread && init.lanes && new LaneListener(deps.thread, init.lanes, deps.logger)
    const incoming = deps.channels.accept(PURPOSE, { signal: this.#stop.signal })
    this.#accepting = this.#accept(incoming).catch((error: unknown) => {
      if (!this.#stop.signal.aborted)
        deps.logger?.log('error', 'storage:deaf', { error: String(error) })
    })
  }

  connect(node: NodeId, name: string, listener: LineListener): Line {
    if (node === this.#self) return this.#copies.connect(name, listener)
    const closed = new AbortController()
    const opening = this.#open(node, name, closed.signal)
    const close = (): void => {
      closed.abort(new StorageClosedError())
      opening.then((channel) => channel.abort(new StorageClosedError()), lose)
    }
    const lose = (cause: unknown): void => {
      if (closed.signal.aborted) return
      close()
      listener.onLost(cause)
    }
    const listen = async (channel: BulkChannel): Promise<never> => {
      for await (const { bytes } of channel.receive()) {
        const { id, message } = decodeReply(bytes, crc32)
        listener.onReply(id, message)
      }
      throw new StorageClosedError()
    }
    opening.then(listen).catch(lose)
    return {
      close,
      send: (id, message) => {
        const frame = encodeFrame({ id, message }, crc32)
        opening.then((channel) => channel.send(frame, IN_PLACE)).catch(lose)
      },
    }
  }

  discardBroken(name: string, signal: AbortSignal): Promise<void> {
    return this.#copies.discardBroken(name, signal)
  }

  /** Inspects one of this node's replicas, without disturbing its owner. */
  inspect(name: string): Promise<LocalReplica> {
    return this.#copies.inspect(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new StorageClosedError())
    await this.#accepting
    for (const channel of this.#served.keys()) channel.abort(new StorageClosedError())
    await Promise.all(this.#served.values())
    this.#laneListener?.close()
    await this.#copies.idle()
  }

  async #open(node: NodeId, name: string, signal: AbortSignal): Promise<BulkChannel> {
    const channel = await this.#deps.channels.open(node, PURPOSE + name, { signal })
    const { messageBytesMax } = channel
    if (messageBytesMax >= FRAME_BYTES_MAX) return channel
    const error = new RangeError(
      `messageBytesMax must be at least ${FRAME_BYTES_MAX}, got ${messageBytesMax}`,
    )
    channel.abort(error)
    throw error
  }

  async #accept(incoming: AsyncIterable<BulkChannel>): Promise<void> {
    for await (const channel of incoming) {
      if (this.#served.size >= SESSIONS_MAX)
        channel.abort(new RangeError(`sessions must be at most ${SESSIONS_MAX}`))
      else
        this.#served.set(
          channel,
          this.#serve(channel).finally(() => this.#served.delete(channel)),
        )
    }
  }

  async #serve(channel: BulkChannel): Promise<void> {
    const isLane = channel.purpose.startsWith(LANE_PURPOSE)
    const name = channel.purpose.slice((isLane ? LANE_PURPOSE : PURPOSE).length)
    if (!isCopyName(name)) return channel.abort(new StorageFormatError('the name of a replica'))
    if (isLane) {
      if (this.#laneListener) return await this.#laneListener.serve(channel, name)
      return channel.abort(new StorageClosedError())
    }
    const abort = (error: unknown): void => channel.abort(error as Error)
    let unanswered = 0
    const onReply: LineListener['onReply'] = (id, message) => {
      if (!isFault(message, 'full')) unanswered--
      const send = async (): Promise<void> =>
        await channel.send(encodeFrame({ id, message }, crc32), IN_PLACE)
      send().catch(abort)
    }
    const line = this.#copies.connect(name, { onReply, onLost: abort })
    try {
      for await (const { bytes } of channel.receive()) {
        try {
          if (++unanswered > REQUESTS_MAX) throw new StorageFormatError('too many requests at once')
          const { id, message } = decodeRequest(bytes, crc32)
          line.send(id, message)
        } catch (error) {
          this.#deps.logger?.log('warn', 'storage:refused', {
            node: channel.remote,
            error: String(error),
          })
          return abort(error)
        }
      }
      abort(new StorageClosedError())
    } catch (error) {
      abort(error) // Every connection ends this way, and its owner knows why.
    } finally {
      line.close()
    }
  }
}
